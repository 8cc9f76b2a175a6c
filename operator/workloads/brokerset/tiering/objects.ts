/** Decides what happens to the tiered objects of a group that is removed. Pure. */
import type { BrokerSetSpec, GroupStatus, GroupTiering } from '../../../../manifest/mod.ts';
import type { Report } from '../../core/events.ts';

interface Removal {
  /** Whether the whole set is being deleted, not only the group. */
  readonly isDeleting: boolean;
  readonly skipsDrain: boolean;
}

/** Whether the bucket may hold objects. If tiering is on, the first upload may come at any moment. */
export function hasTieredObjects(tiering: GroupTiering | undefined): boolean {
  return tiering !== undefined && (tiering.state === 'On' || tiering.files > 0);
}

/** Why the objects stay in the bucket; undefined if the brokers should delete them. */
export function whyObjectsStay(
  { backup, site, storage, tiering }: BrokerSetSpec,
  { isDeleting, skipsDrain }: Removal,
): string | undefined {
  if (tiering === undefined) return 'the set has no `tiering`';
  if (skipsDrain && site !== undefined) return 'the other site uses them';
  const keepsClaims = storage.ephemeral === undefined && storage.retention.whenDeleted === 'Retain';
  if (isDeleting && keepsClaims) return 'its kept claims need them';
  return backup && 'its backups need them';
}

/** Creates events about objects left in the bucket. The default `why` is a failed deletion. */
export function keptObjectsEvents(
  groups: readonly GroupStatus[],
  why = 'its brokers could not delete them',
): Report[] {
  return groups.flatMap(({ name, tiering }) => {
    if (tiering === undefined || tiering.files === 0) return [];
    const { folder = 'the bucket', storedBytes } = tiering;
    const message = `${storedBytes} bytes of tiered messages of ${name} stay in ${folder}: ${why}. Delete them when nothing needs them`;
    return [{ reason: 'ObjectsKept', action: 'RemoveGroup', message }];
  });
}
