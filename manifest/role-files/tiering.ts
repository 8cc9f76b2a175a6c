/** The options that follow from `tiering` of a BrokerSet. Pure. */
import { DISK_HOURS } from '../fields/tiering.ts';
import type { BrokerSetSpec } from '../kinds/broker-set.ts';
import { requireBytes } from '../schema/quantity.ts';
import { bucketProperties, given } from './buckets.ts';
import type { Properties } from './key-table.ts';

const EVERY_HOUR = Array.from({ length: 24 }, (_, hour) => hour).join(';');

export interface GroupTier {
  /** Keeps the group's objects apart from the objects of other groups with the same name. */
  readonly id: string;
  /** Whether the group's messages in the bucket are deleted, whatever the spec says. */
  readonly isDiscarded: boolean;
  /** Whether all brokers of the group run with tiering. Only then is local retention shortened. */
  readonly isRunning: boolean;
}

/** These properties override the ones from `brokerProperties`. */
export function tierProperties(spec: BrokerSetSpec, group: GroupTier): Properties {
  const { config, retentionHours, tiering } = spec;
  if (tiering === undefined) return {};
  const { cacheSize, discard, diskHours = DISK_HOURS, s3 } = tiering;
  const isOff = discard === true || group.isDiscarded;
  return given({
    ...bucketProperties('tier', s3),
    tierId: group.id,
    tierRetentionHours: isOff ? 0 : retentionHours,
    tierCacheBytes: cacheSize && Math.ceil(requireBytes(cacheSize)),
    fileReservedTime:
      group.isRunning && !isOff ? Math.min(diskHours, retentionHours) : retentionHours,
    deleteWhen: config['deleteWhen'] ?? EVERY_HOUR,
  });
}
