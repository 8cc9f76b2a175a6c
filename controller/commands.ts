/**
 * The state of a broker group, and the commands that change it.
 *
 * Commands are stored in the Raft log as JSON, so their field names are a disk format. Every
 * controller applies each command by itself. A command therefore contains everything that its
 * outcome depends on, including the brokers that were alive when the leader received the request. A
 * refused command changes nothing.
 */
import type { GroupEvent } from '../protocol/bodies/mod.ts';

/** The log that a broker had before it got its id. The controllers do not know this log's history. */
export interface EarlierLog extends Pick<Candidate, 'epoch' | 'maxOffset'> {
  /** The group's former number of brokers, if the store recorded it. Backups do not record it. */
  readonly groupSize?: number | undefined;
}

export interface Replica {
  readonly address: string;
  /** Distinguishes a repeated request for an id from another broker's request for the same id. */
  readonly checkCode: string;
  /** Identifies the process that registered last. A restart or a copied store changes this value. */
  readonly startId?: string | undefined;
  readonly earlierLog?: EarlierLog | undefined;
  /** Set if a new store has asked for an id at this address since this replica last registered. */
  readonly isReplaced?: true | undefined;
}

/** Election state of a group whose master is a Gantry broker. `safety.ts` has the rules. */
export interface Safety {
  /** Brokers outside the SyncStateSet that still have every confirmed record. */
  readonly eligible: readonly number[];
  /** Number of copies that the master needs to acknowledge a send; 0 if it waits for no replica. */
  readonly requiredCopies: number;
  /** How many of the in-sync or eligible brokers may lack a confirmed record: see `fencing.ts`. */
  readonly laggingMax?: number | undefined;
  readonly masterStartId?: string | undefined;
  /** Whether the master may lack confirmed records, although it has the best remaining log. */
  readonly mayLackTail?: boolean | undefined;
  /** A lower bound of the confirm offset when the last term ended. It survives controller restarts. */
  readonly confirmOffset?: number;
  /** The last master epoch that was allowed to begin without all confirmed records. */
  readonly lossEpoch: number;
  /** True until the group can confirm records. Meanwhile a better log may replace the master's. */
  readonly isBlank: boolean;
}

export interface BrokerGroup {
  readonly clusterName: string;
  readonly brokerName: string;
  readonly nextBrokerId: number;
  readonly replicas: ReadonlyMap<number, Replica>;
  readonly masterId: number | undefined;
  /** The most recent master whose term ended before a successor was elected. */
  readonly lastMasterId?: number;
  /** Grows with each election. */
  readonly masterEpoch: number;
  /** The in-sync brokers. All but at most `laggingMax` of them have every acknowledged message. */
  readonly syncStateSet: readonly number[];
  readonly syncStateSetEpoch: number;
  /** Valid only if its `syncStateSetEpoch` is current. Commands of 0.1 do not update this field. */
  readonly safety?: Safety & { readonly syncStateSetEpoch: number };
  /** Past changes, oldest first. `election-history.ts` has the rules. */
  readonly history?: readonly GroupEvent[];
}

/** When and why the leader proposed a command. Used only for the history. */
export interface Cause {
  readonly timestamp: number;
  readonly kind?: 'elected' | 'handedOver' | 'forcedElection';
  readonly reason?: string;
  /** The brokers whose heartbeats the leader received. */
  readonly heard?: readonly number[];
}

export type Command<Kind extends keyof Fields = keyof Fields> = {
  [K in Kind]: Fields[K] & Readonly<{ kind: K; brokerName: string; cause?: Cause }>;
}[Kind];

interface Fields {
  'alter-sync-state-set': Pick<BrokerGroup, 'syncStateSet' | 'syncStateSetEpoch'> & {
    readonly masterId: number;
    readonly masterEpoch: number;
    readonly alive: readonly number[];
    /** Absent if the master is a RocketMQ broker. */
    readonly requiredCopies?: number | undefined;
    readonly laggingMax?: number | undefined;
  };
  /**
   * The leader chooses the master (`election-rules.ts`) and names it as the only candidate. Commands
   * of 0.1 have several: see `migrations.ts`.
   */
  'elect-master': {
    /** The broker that sent the request, or the one that a person chose. */
    readonly brokerId: number | undefined;
    /** Only `brokerId` may be elected. */
    readonly isDesignated: boolean;
    readonly candidates: readonly Candidate[];
    /** Whether replicas that may lack acknowledged messages can be elected. */
    readonly mayBeUnclean: boolean;
    /**
     * Whether the master has restarted. After a power loss it may lack messages that other brokers
     * have, so it is elected again only if no other member of the SyncStateSet is alive.
     */
    readonly hasRestarted?: boolean;
    readonly safety?: Safety;
    /** Stored in `Safety` if the term ends without a successor. */
    readonly confirmOffset?: number | undefined;
  };
  'apply-broker-id': Pick<Replica, 'checkCode' | 'earlierLog'> & {
    readonly clusterName: string;
    readonly brokerId: number;
  };
  'register-broker': Pick<Replica, 'address' | 'startId'> & { readonly brokerId: number };
  'clean-brokers': {
    /** The brokers to remove. If absent, all brokers of the group. */
    readonly brokerIds?: readonly number[] | undefined;
    readonly alive: readonly number[];
    readonly mayBeAlive: boolean;
  };
}

/** A live broker, as its last heartbeat described it. */
export interface Candidate {
  readonly brokerId: number;
  /** The newest master epoch in the broker's log. */
  readonly epoch: number;
  readonly maxOffset: number;
  /** The broker with the lower number is preferred. */
  readonly priority: number;
}

/** Sorts the best first: by newest epoch, then longest log, then lowest priority number. */
export function byProgress(one: Candidate, other: Candidate): number {
  return (
    other.epoch - one.epoch ||
    other.maxOffset - one.maxOffset ||
    one.priority - other.priority ||
    one.brokerId - other.brokerId
  );
}
