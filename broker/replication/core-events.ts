/** The inputs (events and facts) and outputs (effects) of the state machine in `core.ts`. */
import type { Address } from '../../runtime/mod.ts';
import type { Quorum, Reports } from './quorum.ts';

/** A master's address for clients and, if already known, the address of its replication port. */
export interface Master {
  readonly address: Address;
  readonly log?: Address | undefined;
}

/** Another broker of the group. It can become the master if it is in sync. */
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

/** The state of the broker and its group at the moment of an event. */
export interface Facts {
  readonly nowMs: number;
  readonly ownId: number;
  readonly quorum: Quorum;
  readonly peers: readonly Peer[];
  readonly isListed: boolean;
  /** What this broker can reach. The electors are the controllers or the Raft voters. */
  readonly contact: 'electors' | 'master' | 'none';
  /** The replicas' progress. `ends` lists only the connected replicas. */
  readonly replicas: Reports & { ends(): ReadonlyMap<number, number> };
  /** Senders or consumers rely on the log up to this offset, so every electable broker needs it. */
  readonly promisedEnd: number;
  readonly log: Readonly<Record<Watermark, number> & { isFull: boolean }>;
}

export type Event = Readonly<
  /**
   * This broker has won an election. With `mayUseReserve`, it leads even if its disk is full. `standby`
   * is set if this broker's site may not write: it is the standby, or a primary that must wait.
   */
  | { kind: 'won'; epoch: number; mayUseReserve: boolean; standby?: { isWhole: boolean } }
  /** This broker is not elected. If `epoch` is missing, the current epoch has lost its master. */
  | { kind: 'lost'; epoch?: number; master?: Master | undefined }
  | { kind: 'quorumChanged' }
  | { kind: 'tick'; elapsedMs: number }
  /** This broker has been told of all elections before `asOfMs`. */
  | { kind: 'upToDate'; asOfMs: number }
  /** An administrator has asked for a hand-over, or the broker is stopping. */
  | { kind: 'handOver'; wanted: number | undefined }
  /**
   * This event and the following ones report the results of effects. `isWhole` means that the store has
   * its first log files and its tables.
   */
  | { kind: 'epochSaved'; epoch: number; start: number; isWhole: boolean; acceptsLoss: boolean }
  | { kind: 'noneHasMore' }
  | { kind: 'epochRefused' }
  | { kind: 'woken' }
  | ({ kind: 'electionEnded' } & ElectionResult)
>;

export interface ElectionResult {
  /** Why the successor did not become the master. */
  readonly failure?: string;
  /** Time during which the successor may still be elected. */
  readonly unsureMs?: number;
}

/** Actions that `driver.ts` must carry out, in order. */
export type Effect = Readonly<
  /** Stop acknowledging to the former master at once, and copy the log from `master`. */
  | { kind: 'copyFrom'; master: Master | undefined }
  | { kind: 'saveEpoch'; epoch: number; mayUseReserve: boolean }
  | { kind: 'becomeMaster' }
  | { kind: 'feedReplicas' }
  | { kind: 'standBy' }
  /** Become a slave, and refuse the senders that still wait. */
  | { kind: 'becomeSlave' }
  /** Direct clients to the current master. If `isFirst`, this broker also joins the routes. */
  | { kind: 'moveClients'; isFirst: boolean }
  | { kind: 'sendClientsAway' }
  | { kind: 'admitSends'; inSync: number }
  | { kind: 'appendEmptyRecord' }
  /** Step down, let other brokers win elections for a while, and truncate the log at `cutAt`. */
  | { kind: 'resign'; cutAt: number | undefined }
  | { kind: 'refuseHandOver'; reason: string }
  /** Hold sends back, because a hand-over begins. `why` is set if nobody asked for the hand-over. */
  | { kind: 'holdSends'; successor: number; why: string | undefined }
  | { kind: 'wakeSoon' }
  | { kind: 'elect'; successor: number }
  | { kind: 'endHandOver'; successor: number; failure: string | undefined }
  /** Check the waiting senders again, because their messages now need fewer copies. */
  | { kind: 'recheckWaiting' }
>;
