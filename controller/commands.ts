/**
 * The state of a broker group, and the commands that change it.
 *
 * Commands are stored in the Raft log as JSON, so their field names are a disk format. Every
 * controller applies each command by itself. A command therefore contains everything that its
 * outcome depends on, including the brokers that were alive when the leader received the request. A
 * refused command changes nothing.
 */

export interface Replica {
  readonly address: string;
  /** Distinguishes a repeated request for an id from another broker's request for the same id. */
  readonly checkCode: string;
}

export interface BrokerGroup {
  readonly clusterName: string;
  readonly brokerName: string;
  readonly nextBrokerId: number;
  readonly replicas: ReadonlyMap<number, Replica>;
  readonly masterId: number | undefined;
  /** Grows with each election. */
  readonly masterEpoch: number;
  /** Only its members can be elected, because only they have every acknowledged message. */
  readonly syncStateSet: readonly number[];
  readonly syncStateSetEpoch: number;
}

export interface AlterSyncStateSet {
  readonly kind: 'alter-sync-state-set';
  readonly brokerName: string;
  readonly masterId: number;
  readonly masterEpoch: number;
  readonly syncStateSet: readonly number[];
  readonly syncStateSetEpoch: number;
  readonly alive: readonly number[];
}

export interface ElectMaster {
  readonly kind: 'elect-master';
  readonly brokerName: string;
  /** The broker that sent the request, or the one that a person chose. */
  readonly brokerId: number | undefined;
  /** Only `brokerId` may be elected. */
  readonly isDesignated: boolean;
  readonly candidates: readonly Candidate[];
  /** Whether replicas that may lack acknowledged messages can be elected. */
  readonly mayBeUnclean: boolean;
  /**
   * The master has restarted. After a power loss it may lack messages that the others have, so it
   * is elected again only if no other member of the SyncStateSet is alive.
   */
  readonly hasRestarted?: boolean;
}

export interface ApplyBrokerId {
  readonly kind: 'apply-broker-id';
  readonly clusterName: string;
  readonly brokerName: string;
  readonly brokerId: number;
  readonly checkCode: string;
}

export interface RegisterBroker {
  readonly kind: 'register-broker';
  readonly brokerName: string;
  readonly brokerId: number;
  readonly address: string;
}

export interface CleanBrokers {
  readonly kind: 'clean-brokers';
  readonly brokerName: string;
  /** If absent, all brokers of the group. */
  readonly brokerIds: readonly number[] | undefined;
  readonly alive: readonly number[];
  readonly mayBeAlive: boolean;
}

export type Command =
  | AlterSyncStateSet
  | ElectMaster
  | ApplyBrokerId
  | RegisterBroker
  | CleanBrokers;

/** A live broker, as its last heartbeat described it. */
export interface Candidate {
  readonly brokerId: number;
  /** The newest master epoch in its log. */
  readonly epoch: number;
  readonly maxOffset: number;
  /** The lower, the better. */
  readonly priority: number;
}
