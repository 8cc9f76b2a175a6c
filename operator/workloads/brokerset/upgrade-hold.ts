/**
 * Holds the upgrade of a group whose disks are so full that the new version would soon refuse sends. The
 * hold keeps no state, so it ends as soon as the brokers report room, or the spec accepts the loss. Pure.
 */
import { findLackOfRoom } from '../../../admin/mod.ts';
import type { HeldGate } from '../core/gates.ts';
import { isOldRelease } from '../core/release.ts';
import type { Observed, ObservedBroker, ObservedGroup } from './observed.ts';

const REMEDY =
  'The new version refuses sends instead of removing unread messages. Raise storage.size, or lower retentionHours. To go on removing them, set config.cleanFileForciblyEnable to "true"';

export function upgradeGates(
  broker: ObservedBroker,
  { brokers }: ObservedGroup,
  { brokerSet: { spec } }: Observed,
): HeldGate[] {
  const acceptsLoss = spec.config['cleanFileForciblyEnable']?.trim().toLowerCase() === 'true';
  if (broker.facts?.former === undefined || isOldRelease(spec) || acceptsLoss) return [];
  const full = brokers.flatMap((one) => {
    const disk = one.facts?.former?.disk;
    const lack = disk && !growsAtRestart(one) && findLackOfRoom(disk, spec.diskWatermarks);
    return typeof lack === 'string' ? [`the disk of ${one.name} is ${lack}`] : [];
  });
  if (full.length === 0) return [];
  return [{ gate: 'DisksHaveRoom', message: `the upgrade waits: ${full.join('; ')}. ${REMEDY}` }];
}

/** Some file systems grow only when their pod is replaced, which the hold must not prevent. */
function growsAtRestart({ claims }: ObservedBroker): boolean {
  return claims.some(({ fileSystemPendingSinceMs }) => fileSystemPendingSinceMs !== undefined);
}
