/** What backups, their checks and a restore need to know of a broker group. */
import type { BackupCheck, GroupRestore, GroupStatus, Properties } from '../../../manifest/mod.ts';
import type { BrokerFacts, ReplicaSet } from '../../admin/mod.ts';
import type { ObservedUnit } from '../core/unit.ts';

export interface Group extends Pick<ObservedUnit, 'name' | 'isWanted' | 'set' | 'claims'> {
  readonly index: number;
  readonly file: Properties | undefined;
  readonly was: GroupStatus | undefined;
  readonly replicas: ReplicaSet | undefined;
  readonly brokers: readonly (Pick<ObservedUnit, 'name' | 'answers' | 'pod'> & {
    readonly facts: Pick<BrokerFacts, 'backup' | 'otherBackedUpGroups'> | undefined;
  })[];
  /** Absent if the set has no `backup`, and never had `restore`. */
  readonly bucket?: GroupBucket;
  /** The last check of its backups; absent without `backup.check`. */
  readonly backupCheck?: BackupCheck;
}

export interface GroupBucket {
  readonly id: string;
  readonly restore: GroupRestore | undefined;
  /** From when the age of restored messages is counted. */
  readonly restoredAt?: string | undefined;
  /** The options for the group's `broker.conf`. */
  readonly properties: Properties;
}
