/** Tiered storage: old files of the log move to a bucket, and stay readable. */
import { tierCatalogTable } from '../../../protocol/bodies/mod.ts';
import type { Sharing } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { bucketOf } from '../backup/backups.ts';
import { backup, bucketsOf } from '../backup/feature.ts';
import { TierCatalog } from './catalog.ts';
import { type OpenTierThreads, Tiering } from './tiering.ts';

declare module '../../kernel/hooks.ts' {
  interface StartOptions {
    /** If absent, all work for tiered storage is done on the broker's own thread. */
    readonly openTierThreads?: OpenTierThreads;
  }
}

interface Shared {
  readonly tiering: Tiering;
  readonly catalog: TierCatalog;
}

export function openTier(kernel: Kernel): Sharing<Shared> {
  const { clock, config, features, machine, options, polling, replication, schedule } = kernel;
  const catalog = new TierCatalog(kernel.store);
  kernel.tables.declare({
    table: catalog,
    file: 'gantry-tier.json',
    codec: tierCatalogTable,
    saved: 'atOnce',
    exists: { mark: 'hasTier' },
    journal: { tier: catalog },
  });
  const backups = features.find(backup);
  const open = config.tierEndpoint === '' ? undefined : bucketsOf(machine, options);
  const tiering = new Tiering({
    ...kernel,
    catalog,
    epoch: () => Math.max(0, replication.epoch),
    oldestBackupMs: () => backups?.oldestMs ?? Number.POSITIVE_INFINITY,
    threads: open && options.openTierThreads?.(clock, bucketOf(config, 'tier')),
    open: open && ((signal) => open(bucketOf(config, 'tier'), signal)),
    onLoaded(queue) {
      polling.onArrival(queue);
      schedule();
    },
  });
  return {
    shared: { tiering, catalog },
    archive: tiering,
    info: () => tiering.runtimeInfo,
    services: { serving: { stop: () => tiering.stop() } },
  };
}
