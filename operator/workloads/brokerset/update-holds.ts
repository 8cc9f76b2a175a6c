/** What holds the rolling update of a broker set, besides its own gates. Pure. */

import { findLackOfRoom } from '../../../admin/mod.ts';
import type { BrokerSet, ControllerStatus } from '../../../manifest/mod.ts';
import { type Caches, type KubeObject, resources } from '../../kube/mod.ts';
import type { HeldGate } from '../core/gates.ts';
import { isOldRelease } from '../core/release.ts';
import type { Observed, ObservedBroker, ObservedGroup } from './observed.ts';

// Brokers are replaced after their controllers. While the controllers elect a leader, a master cannot
// change its SyncStateSet. If a replica stopped or joined then, the master would refuse messages.

interface LiveController extends KubeObject {
  readonly status?: ControllerStatus;
}

/**
 * Whether the controllers are in a rolling update. Returns false if that update is paused or has
 * failed, so that the brokers' own update does not wait for it.
 */
export function areControllersRolling({ metadata, spec }: BrokerSet, caches: Caches): boolean {
  const name = spec.controllers?.ref?.name;
  if (name === undefined) return false;
  const live = caches
    .of<LiveController>(resources.controllers)
    .find({ namespace: metadata.namespace, name });
  if (live?.status === undefined) return false;
  const { observedGeneration, conditions = [] } = live.status;
  if (conditions.some(({ type, status }) => type === 'Paused' && status === 'True')) return false;
  return (
    observedGeneration !== live.metadata.generation ||
    conditions.some(({ type, reason }) => type === 'Reconciling' && reason === 'RollingUpdate')
  );
}

// Holds the upgrade of a group whose disks are so full that the new version would soon refuse sends. The
// hold keeps no state, so it ends as soon as the brokers report room, or the spec accepts the loss.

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
