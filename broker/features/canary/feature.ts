/** Canaries: a new version of a consumer gets a chosen part of its group's messages. */

import type { Sharing } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { Canaries } from './canaries.ts';
import { CanaryPulls } from './canary-pulls.ts';

interface Shared {
  readonly canaries: Canaries;
  readonly canaryPulls: CanaryPulls;
}

export function openCanary(kernel: Kernel): Sharing<Shared> {
  const { journal, metadata, polling, rebalances, role } = kernel;
  const canaries = new Canaries({ ...kernel, notify: rebalances.changed.bind(rebalances) });
  const canaryPulls = new CanaryPulls({
    ...kernel,
    canaries,
    // A failed save is ignored, because consumers must go on while the disk is full.
    whenSafe: () =>
      journal.isOn && role.isMaster ? journal.safe() : metadata.saved().catch(() => undefined),
    wake: (queue) => polling.onArrival(queue),
  });
  role.onChange(() => {
    canaries.restartTimeouts();
    canaryPulls.forgetReaders();
  });
  return {
    shared: { canaries, canaryPulls },
    forgetGroup: (group) => canaries.forget(group),
  };
}
