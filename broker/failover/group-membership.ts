/** What a broker needs from a mode in which its role changes: with controllers, or with DLedger. */
import type { BrokerReplicas } from '../../protocol/bodies/mod.ts';
import type { RemotingServer, ServerParts } from '../../remoting/mod.ts';
import type { Address } from '../../runtime/mod.ts';
import type { Epoch } from '../replication/epochs.ts';
import type { GroupState } from './group-state.ts';

export type Members = NonNullable<ReturnType<BrokerReplicas['replicasInfoTable']['get']>>;

/** Opens a further server, with the TLS and the access check of the broker. */
export type OpenPort = (
  port: number,
  parts: Pick<ServerParts, 'dispatcher' | 'onClosed'>,
) => Promise<RemotingServer>;

export interface GroupMembership {
  readonly hasRole: boolean;
  readonly forcedCleaning: { readonly isElected: boolean; isGroupFull(): Promise<boolean> };
  /** Whether this process has not had the whole log of the group yet. */
  readonly isCatchingUp: boolean;
  /** On a master, the brokers that are in sync, including itself. */
  readonly inSyncCount: number;
  /** How many of them a send needs. */
  readonly inSyncMin: number;
  /** The Raft term of a broker in a DLedger group. */
  readonly term?: number;
  /** Where each master of the log began to write. */
  readonly epochs: readonly Epoch[];
  /** Where clients reach the master; undefined if this broker is the master, or knows none. */
  readonly master: Address | undefined;
  /**
   * Whether clients should use another broker of the group: messages sent here would wait for
   * replicas forever, or be lost.
   */
  readonly isCutOff: boolean;
  /** Whether the group may have another master, of which this one cannot learn. */
  readonly mayBeDeposed: boolean;
  /** Entries of the answer to `GET_BROKER_RUNTIME_INFO`, for the other brokers of the group. */
  readonly runtimeInfo?: Readonly<Record<string, string>>;

  /** Opens a port of its own, before `start`. Rejects with a `NetworkError`. */
  listen?(open: OpenPort): Promise<void>;
  start(): void;
  stop(): Promise<void>;
  /** Takes the role that a controller has decided. Older decisions are ignored. */
  follow?(state: GroupState): void;
  /** The group as controllers would describe it. Throws a `Failure` if the master knows it better. */
  describeMembers?(): Members;
  /** Whether this broker should take the backups of its group. */
  isChosenForBackups(): Promise<boolean>;
  /** Lets a replica that is in sync become the master. Resolves with its id; rejects with a `Failure`. */
  handOver(wanted?: number): Promise<number>;
}

/** Ports to the registration and the group port, which are created after the membership. */
export interface MembershipPorts {
  /** The broker has its first role, so clients may find it from now on. */
  readonly onAssigned: () => void;
  /** The group has a new master, which may be this broker. */
  readonly onMaster: () => void;
  /** This broker has lost its group; see `isCutOff`. */
  readonly onCutOff: () => void;
  /** Whether a name server has this broker in its routes. */
  readonly isListed: () => boolean;
}

export interface OtherBroker {
  /** Where it serves clients. */
  readonly address: string;
  readonly isDead: boolean;
}

/** The other brokers of the group, if they are known. May reject like a request to a server. */
export type FindOthers = () => Promise<readonly OtherBroker[] | undefined>;
