/**
 * The processes of a cluster and their roles at one moment. Null means that a figure is not known,
 * because a process did not answer or because Java RocketMQ does not report the figure. Null never
 * means zero.
 */
import type { SiteState } from '../../protocol/bodies/mod.ts';
import type { Aging } from '../brokers/aging.ts';
import type { RetentionFacts, TierFacts, TransactionFacts } from '../brokers/runtime-facts.ts';
import type { BrokerFigures, BrokerState } from '../brokers/status.ts';

export interface Topology {
  readonly timestamp: number;
  readonly nameServers: readonly Server[];
  /** Empty if no broker has controllers. */
  readonly controllers: readonly ControllerStatus[];
  /** Sorted by name. Includes groups that have left the routes because they have no master. */
  readonly brokerGroups: readonly BrokerGroup[];
  /** The members that the masters know, but that are not in `brokerGroups`. Sorted. */
  readonly absentGroups?: readonly string[];
  /** Newest first. */
  readonly events: readonly ReplicaEvent[];
}

export interface Server {
  readonly address: string;
  /** Why the server did not answer. */
  readonly error: string | null;
}

export interface ControllerStatus extends Server {
  readonly id: string;
  readonly isLeader: boolean;
  readonly term: number | null;
}

export interface BrokerGroup {
  readonly cluster: string;
  readonly brokerName: string;
  /** `configured` means that the roles are set in the brokers' files, and there are no elections. */
  readonly mode: 'single' | 'configured' | 'controller' | 'dledger';
  readonly implementation: 'gantry' | 'java' | null;
  readonly epoch: number | null;
  /** How many brokers the group can lose now and still have every acknowledged message. */
  readonly lossesTolerated: number | null;
  /** The minimum number of brokers in sync, including the master. With fewer, sends are refused. */
  readonly inSyncMin: number | null;
  /** Sorted by id. Includes brokers that have stopped answering. */
  readonly replicas: readonly Replica[];
  /** Present only if there are two sites and the elected broker answers. */
  readonly site?: GroupSite;
  /** Like `site.lostMessages`, but still present after the second site is removed. Absent if 0. */
  readonly lostMessages?: number;
}

export interface GroupSite {
  readonly name: string;
  readonly state: SiteState;
  /** The standby has every message acknowledged before this time. `lagMs` is the time since then. */
  readonly completeTimestamp: number | null;
  readonly lagMs: number | null;
  /** Why the standby is not ready for a switchover. Any problem fails `gantry admin site drill`. */
  readonly problems: readonly string[];
  /** Messages that the other site lacks and that a broker has set aside. Maximum over the brokers. */
  readonly lostMessages?: number;
  /** The broker groups of the other site. */
  readonly otherGroups: readonly string[];
}

export interface Replica extends Server, BrokerFigures {
  /** The broker's permanent id, such as the id from the controllers. An election does not change it. */
  readonly id: number;
  readonly isMaster: boolean;
  readonly isInRoutes: boolean;
  readonly implementation: BrokerGroup['implementation'];
  readonly state: BrokerState;
  readonly isInSync: boolean | null;
  readonly behindBytes: number | null;
  readonly startTimestamp: number | null;
  readonly retentionMs: number | null;
  readonly aging?: Aging | undefined;
  /** Whether it enforces authentication. Absent while its settings are unknown. */
  readonly refusesStrangers?: boolean | undefined;
  /** A problem that the broker reports with the keys that encrypt its passwords. */
  readonly keyProblem?: { readonly kind: string; readonly reason: string } | undefined;
  readonly tier?: TierFacts;
  /** Why this broker's last attempt at a backup failed. */
  readonly backupFailure?: string | undefined;
  /** Why expired objects stay in a bucket with versions. */
  readonly versionsProblem?: string | undefined;
  readonly transactions?: TransactionFacts | undefined;
  /** It names groups and topics, which not every person may see. */
  readonly retention?: RetentionFacts;
  /** The first topics and groups with a change that waits here. Not every person may see them. */
  readonly pendingChanges?: string | undefined;
  /** The first compacted topics that may lack values after a restore. Not every person may see them. */
  readonly lostValues?: string | undefined;
  /** Whether `brokerPermission` forbids writes. */
  readonly isClosed?: boolean;
  /** Timer messages that are not due yet. */
  readonly timersWaiting: number | null;
}

export interface ReplicaEvent {
  readonly timestamp: number;
  readonly brokerName: string;
  readonly kind:
    | 'elected'
    | 'handedOver'
    | 'forcedElection'
    | 'masterLost'
    | 'joinedSync'
    | 'leftSync'
    | 'restarted';
  /** The broker that the event is about: for an election, the new master. */
  readonly id: number | null;
  readonly formerMasterId: number | null;
  readonly epoch: number | null;
  readonly reason: string | null;
  /** True if a controller or broker recorded the event; false if it was inferred from two surveys. */
  readonly isRecorded: boolean;
}
