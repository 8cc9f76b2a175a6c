/** Backups to a bucket, and the restore from one before the store is opened. */
import { openBucket } from '../../../network/bucket/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { Sharing, StartOptions } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { openUsers } from '../../security/users/feature.ts';
import { backupInfo, createBackups, type OpenBucket } from './backups.ts';
import { type Restored, restoreAtStart } from './restoring.ts';
import type { ScheduledBackups } from './scheduled-backups.ts';

declare module '../../kernel/hooks.ts' {
  interface StartOptions {
    /** Opens the buckets for backups, restores and tiered storage. The default uses S3. */
    readonly openBucket?: OpenBucket;
  }
}

export const backup = {
  async prepare(machine: Runtime, config: BrokerConfig, options: StartOptions) {
    const open = bucketsOf(machine, options);
    const restored = await restoreAtStart(machine, config, open);
    return (kernel: Kernel) => openBackup(kernel, open, restored);
  },
};

export function bucketsOf(machine: Runtime, options: StartOptions): OpenBucket {
  return options.openBucket ?? openBucket.bind(undefined, machine);
}

function openBackup(
  kernel: Kernel,
  open: OpenBucket,
  restored: Restored | undefined,
): Sharing<ScheduledBackups | undefined> {
  const { prepareCopy } = kernel.features;
  const { userSharing } = kernel.features.require(openUsers);
  const backups = createBackups(kernel, { ...kernel, prepareCopy, userSharing }, open);
  return {
    shared: backups,
    info: () => ({
      ...(backups && backupInfo(backups)),
      ...(restored && { restoreOtherGroups: restored.otherGroups.join(';') }),
    }),
    services: { serving: { start: () => backups?.start(), stop: () => backups?.stop() } },
  };
}
