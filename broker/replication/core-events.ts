/** What goes into the state machine in `core.ts`, and what comes out. */
import type { RemotingClient } from '../../remoting/mod.ts';
import type { Address, Connection, ConnectionEvents } from '../../runtime/mod.ts';
import type { FetchCompacted } from './compacted-copy.ts';
import type { Quorum, Reports } from './quorum.ts';

/** Where a master serves clients and, if that is known yet, where it sends its log from. */
export interface Master {
  readonly address: Address;
  readonly log?: Address | undefined;
  readonly path?: SitePath;
}

/** How a master at another site is reached. */
export interface SitePath {
  readonly client: RemotingClient;
  readonly dial: (address: Address, events: ConnectionEvents) => Promise<Connection>;
  readonly fetchCompacted: FetchCompacted;
}

/** Another broker that could serve as the master, if it is in sync. */
export interface Peer {
  readonly id: number;
  /** Whether a name server knows the peer. */
  readonly isListed: boolean;
  /** Whether the peer's disk is full. Known only while the disk of this broker is full. */
  readonly isFull?: boolean;
  /** Whether the settings prefer the peer to this broker as the master. */
  readonly isPreferred: boolean;
}

type Watermark = 'appendedEnd' | 'confirmOffset' | 'flushedEnd' | 'writtenEnd';

/** How things are at the moment of an event. */
export interface Facts {
  readonly nowMs: number;
  readonly ownId: number;
  readonly quorum: Quorum;
  readonly peers: readonly Peer[];
  readonly isListed: boolean;
  /** Whom this broker reaches: the electors, who would report an election, or at least its master. */
  readonly contact: 'electors' | 'master' | 'none';
  /** `ends` has only the connected replicas. */
  readonly replicas: Reports & { ends(): ReadonlyMap<number, number> };
  /** Before this offset, senders or consumers rely on every broker that can be elected. */
  readonly promisedEnd: number;
  readonly log: Readonly<Record<Watermark, number> & { isFull: boolean }>;
}

export type Event = Readonly<
  /** From the elections. `mayUseReserve`: lead even with a full disk. `standby`: its site may not write. */
  | { kind: 'won'; epoch: number; mayUseReserve: boolean; standby?: { isWhole: boolean } }
  /** Without `epoch`, the present epoch has lost its master. */
  | { kind: 'lost'; epoch?: number; master?: Master | undefined }
  | { kind: 'quorumChanged' }
  | { kind: 'tick'; elapsedMs: number }
  /** All elections before `asOfMs` have been reported. */
  | { kind: 'upToDate'; asOfMs: number }
  /** From a person, or from a stop. */
  | { kind: 'handOver'; wanted: number | undefined }
  /** The results of effects. `isWhole`: the store has its first files and its tables. */
  | { kind: 'epochSaved'; epoch: number; start: number; isWhole: boolean; acceptsLoss: boolean }
  | { kind: 'noneHasMore' }
  | { kind: 'epochRefused' }
  | { kind: 'woken' }
  | ({ kind: 'electionEnded' } & ElectionResult)
>;

export interface ElectionResult {
  /** Why the successor is not the master. */
  readonly failure?: string;
  /** For this long, the successor may still be elected. */
  readonly unsureMs?: number;
}

/** The work for the driver, to be done in order. */
export type Effect = Readonly<
  /** Stop acknowledging to the former master at once, and copy from this one. */
  | { kind: 'copyFrom'; master: Master | undefined }
  | { kind: 'saveEpoch'; epoch: number; mayUseReserve: boolean }
  | { kind: 'becomeMaster' }
  | { kind: 'feedReplicas' }
  | { kind: 'standBy' }
  /** Senders that still wait are refused. */
  | { kind: 'becomeSlave' }
  /** Lead clients to the present master. `isFirst`: enter the routes. */
  | { kind: 'moveClients'; isFirst: boolean }
  | { kind: 'sendClientsAway' }
  | { kind: 'admitSends'; inSync: number }
  | { kind: 'appendEmptyRecord' }
  /** Step down, let others win for a while, and cut the log back to `cutAt`. */
  | { kind: 'resign'; cutAt: number | undefined }
  | { kind: 'refuseHandOver'; reason: string }
  /** A hand-over begins. `why` is set if nobody has asked for the hand-over. */
  | { kind: 'holdSends'; successor: number; why: string | undefined }
  | { kind: 'wakeSoon' }
  | { kind: 'elect'; successor: number }
  | { kind: 'endHandOver'; successor: number; failure: string | undefined }
  /** Fewer brokers are awaited, so senders may be answered. */
  | { kind: 'recheckWaiting' }
>;
