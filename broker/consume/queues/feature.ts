/** The offsets of queues, and what must wait for their readers: removed queues and tombstones. */
import { openClients } from '../../clients/feature.ts';
import type { Sharing } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { openPop } from '../pop/feature.ts';
import { findTombstoneReaders } from '../retention/tombstones.ts';
import { logicalOffsetHandlers } from '../static-topics/offset-handlers.ts';
import { offsetHandlers } from './offset-handlers.ts';
import { QueueRemovals } from './queue-removals.ts';

interface Shared {
  readonly queueRemovals: QueueRemovals;
}

export function openQueues(kernel: Kernel): Sharing<Shared> {
  const { features, replication, role } = kernel;
  const parts = { ...kernel, ...features.require(openPop) };
  const queueRemovals = new QueueRemovals(parts);
  role.whileMaster(queueRemovals);
  const ordinary = offsetHandlers({
    ...parts,
    versions: features.require(openClients).versions,
    isCatchingUp: () => replication.isCatchingUp(),
  });
  return {
    shared: { queueRemovals },
    storePolicy: { findTombstoneReaders: (queue) => findTombstoneReaders(parts, queue) },
    grantQueues: (requested) => queueRemovals.grant(requested),
    handlers: logicalOffsetHandlers({ ...kernel, ordinary }),
  };
}
