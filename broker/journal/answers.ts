/**
 * The requests that wait until their changes of a table are as safe as a sent message. They wait first
 * for the table's records, and then for the log as it ended after those.
 *
 * Invariant: each waiter is told exactly once.
 */
import { Failure } from '../../protocol/mod.ts';
import type { Clock, Timer } from '../../runtime/mod.ts';

const EXPIRY_CHECK_MS = 100;
export const LATE = 'the replicas have not confirmed it in time';
export const NOT_WRITTEN = 'the log could not be written';
export const DEPOSED = 'this broker is no longer the master';

/** `late`: the log has the change and no election can undo it, but the disk or a slave lacks it. */
export type Safety = 'safe' | 'late' | Failure;

export interface SafetyWaiter {
  /** Must not append. */
  onSafety(safety: Safety): void;
}

export interface AnswersParts {
  readonly clock: Clock;
  readonly replication: {
    readonly hasElections: boolean;
    readonly sendTimeout: { readonly timeoutMs: number };
  };
  /** Port to the server: requests the end-of-turn work of this turn. */
  readonly schedule: () => void;
}

/** The waiters of one turn. */
interface Batch {
  readonly waiters: SafetyWaiter[];
  readonly sinceMs: number;
  /** Infinite until their records are appended. */
  logEnd: number;
}

export function mayBeUndone(reason: string): Failure {
  const message = `The change may be undone, send the request again: ${reason}`;
  return new Failure('ServiceNotAvailable', message);
}

export class Answers {
  readonly #parts: AnswersParts;
  /** The oldest first. */
  #batches: Batch[] = [];
  #turn: Batch | undefined;
  #expiry: Timer | undefined;

  constructor(parts: AnswersParts) {
    this.#parts = parts;
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0;
  }

  /** Whether a waiter has no records yet. */
  get awaitsRecords(): boolean {
    return this.#batches.at(-1)?.logEnd === Number.POSITIVE_INFINITY;
  }

  /** With elections, only its replicas can show that this broker is still the master. */
  get needsProof(): boolean {
    return this.#parts.replication.hasElections;
  }

  tell(waiter: SafetyWaiter): void {
    if (this.#turn === undefined) {
      const sinceMs = this.#parts.clock.monotonicMs();
      this.#turn = { waiters: [], sinceMs, logEnd: Number.POSITIVE_INFINITY };
      this.#batches.push(this.#turn);
      this.#parts.schedule();
    }
    this.#turn.waiters.push(waiter);
  }

  /** Like `tell`, for a handler. Without `ifLate`, a late answer is sent, so that consumers go on. */
  whenSafe<T>(answer: T, ifLate?: () => Failure): Promise<T> {
    return new Promise((resolve, reject) => {
      const onSafety = (safety: Safety): void => {
        const result = safety === 'late' ? ifLate?.() : safety;
        if (result instanceof Failure) reject(result);
        else resolve(answer);
      };
      this.tell({ onSafety });
    });
  }

  /** The changes of all waiters so far are in the log before `logEnd`. */
  onAppended(logEnd: number): void {
    for (const batch of this.#batches) batch.logEnd = Math.min(batch.logEnd, logEnd);
    this.#turn = undefined;
  }

  release(safeEnd: number): void {
    this.#decide(({ logEnd }) => logEnd <= safeEnd);
    if (!this.isEmpty) this.#expiry ??= this.#parts.clock.after(EXPIRY_CHECK_MS, this.#expire);
  }

  /** Refuses those who need more than the log before `keptEnd`. */
  refuse(reason: string, keptEnd = -1): void {
    if (!this.isEmpty) this.#decide(({ logEnd }) => logEnd > keptEnd, mayBeUndone(reason));
  }

  stop(): void {
    this.#expiry?.cancel();
  }

  readonly #expire = (): void => {
    const { clock, replication } = this.#parts;
    const oldestMs = clock.monotonicMs() - replication.sendTimeout.timeoutMs;
    this.#decide(
      ({ sinceMs }) => sinceMs <= oldestMs,
      this.needsProof ? mayBeUndone(LATE) : 'late',
    );
    this.#expiry = this.isEmpty ? undefined : clock.after(EXPIRY_CHECK_MS, this.#expire);
  };

  #decide(isChosen: (batch: Batch) => boolean, safety: Safety = 'safe'): void {
    const chosen = this.#batches.filter(isChosen);
    this.#turn = undefined;
    if (chosen.length > 0) this.#batches = this.#batches.filter((batch) => !isChosen(batch));
    for (const { waiters } of chosen) for (const waiter of waiters) waiter.onSafety(safety);
  }
}
