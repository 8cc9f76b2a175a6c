/** What goes into the state machine in `core.ts`, and what comes out. */
import type { Address } from '../../runtime/mod.ts';
import type { Quorum, Reports } from './quorum.ts';

/** Where a master serves clients and, if that is known yet, where it sends its log from. */
export interface Master {
  readonly address: Address;
  readonly log?: Address | undefined;
}

/** Another broker that could serve as the master, if it is in sync. */
export interface Peer {
  readonly id: number;
  /** Whether a name server knows it. */
  readonly isListed: boolean;
  /** Whether the settings want it as the master rather than this broker. */
  readonly isPreferred: boolean;
}

/** How things are at the moment of an event. */
export interface Facts {
  readonly nowMs: number;
  readonly ownId: number;
  readonly quorum: Quorum;
  readonly peers: readonly Peer[];
  readonly isListed: boolean;
  /** Whether this broker would hear of an election, or else at least from its master. */
  readonly contact: 'electors' | 'master' | 'none';
  /** `ends` has only the connected ones. */
  readonly replicas: Reports & { ends(): ReadonlyMap<number, number> };
  /** Before this offset, senders or consumers rely on every broker that can be elected. */
  readonly promisedEnd: number;
  readonly log: {
    readonly appendedEnd: number;
    readonly writtenEnd: number;
    readonly flushedEnd: number;
    readonly confirmOffset: number;
    readonly isWritable: boolean;
  };
}

export type Event =
  /** From the elections. `mayUseSpare`: lead even with a full disk. */
  | { readonly kind: 'won'; readonly epoch: number; readonly mayUseSpare: boolean }
  | { readonly kind: 'lost'; readonly epoch: number; readonly master: Master | undefined }
  | { readonly kind: 'noMaster' }
  | { readonly kind: 'quorumChanged' }
  | { readonly kind: 'tick'; readonly elapsedMs: number }
  /** All elections before `asOfMs` have been told. */
  | { readonly kind: 'upToDate'; readonly asOfMs: number }
  /** From a person, or from a stop. */
  | { readonly kind: 'handOver'; readonly wanted: number | undefined }
  /** The results of effects. */
  | { readonly kind: 'epochSaved'; readonly epoch: number; readonly start: number }
  | { readonly kind: 'epochRefused' }
  | { readonly kind: 'woken' }
  | ({ readonly kind: 'electionEnded' } & ElectionResult);

export interface ElectionResult {
  /** Why the successor is not the master. */
  readonly failure?: string;
  /** For so long, it may still be elected. */
  readonly unsureMs?: number;
}

/** The work for the driver, to be done in order. */
export type Effect =
  /** Stop acknowledging to the former master at once, and copy from this one. */
  | { readonly kind: 'copyFrom'; readonly master: Master | undefined }
  | { readonly kind: 'saveEpoch'; readonly epoch: number; readonly mayUseSpare: boolean }
  | { readonly kind: 'becomeMaster' }
  /** Senders that still wait are refused. */
  | { readonly kind: 'becomeSlave' }
  /** Lead clients to the present master. `isFirst`: enter the routes. */
  | { readonly kind: 'moveClients'; readonly isFirst: boolean }
  | { readonly kind: 'sendClientsAway' }
  | { readonly kind: 'admitSends'; readonly inSync: number }
  | { readonly kind: 'appendEmptyRecord' }
  /** Step down, let others win for a while, and cut the log back to `cutAt`. */
  | { readonly kind: 'resign'; readonly cutAt: number | undefined }
  | { readonly kind: 'refuseHandOver'; readonly reason: string }
  /** A hand-over begins. `why` is there if nobody has asked for it. */
  | { readonly kind: 'holdSends'; readonly successor: number; readonly why: string | undefined }
  | { readonly kind: 'wakeSoon' }
  | { readonly kind: 'elect'; readonly successor: number }
  | {
      readonly kind: 'endHandOver';
      readonly successor: number;
      readonly failure: string | undefined;
    }
  /** Fewer brokers are awaited, so senders may be answered. */
  | { readonly kind: 'recheckWaiting' };
