/** A connection whose buffers count against a memory budget, if it has one. */
import type { Connection } from '../../../runtime/mod.ts';
import { type ConnectionEvents, NetworkError } from '../../../runtime/mod.ts';
import { Channel, type ChannelParts } from '../channel.ts';
import type { Turn } from '../turn.ts';
import { COUNTED_BYTES_MIN, type Holder, type MemoryBudget } from './memory-budget.ts';

/** A larger frame is read only when the budget has room for all of it. */
const LARGE_FRAME_BYTES = 262_144;
/** A lower `LARGE_FRAME_BYTES` for forwarded answers: thousands of clients may get them at once. */
const LARGE_PASSED_FRAME_BYTES = 65_536;
/** The peer has made progress if it has sent a whole frame, or this many bytes of a frame. */
const PROGRESS_BYTES = 65_536;

export interface BudgetedParts extends ChannelParts {
  readonly budget: MemoryBudget | undefined;
  /** Large frames stay unread while this returns false. */
  readonly mayRead?: ((frameBytes: number) => boolean) | undefined;
}

export abstract class BudgetedChannel extends Channel implements Holder {
  protected readonly budget: MemoryBudget | undefined;
  readonly #mayRead: BudgetedParts['mayRead'];
  #largeFrame: 'none' | 'waiting' | 'arriving' = 'none';
  #progressBytes = 0;
  #promisedBytes = 0;

  constructor(connection: Connection, turn: Turn, parts: BudgetedParts) {
    super(connection, turn, parts);
    this.budget = parts.budget;
    this.#mayRead = parts.mayRead;
  }

  /** Gives all further input to another protocol. Output that waits, such as an answer, is still sent. */
  upgrade(accept: (stream: Connection) => ConnectionEvents): Connection {
    const { connection, events } = this;
    if (this.closed) {
      throw new NetworkError('Reset', 'Cannot change the protocol: connection closed');
    }
    const next = accept(connection);
    connection.handTo({
      onData: (bytes) => {
        this.quietSweeps = 0;
        next.onData(bytes);
      },
      onDrain: () => next.onDrain(),
      onClose(error) {
        events.onClose(error);
        next.onClose(error);
      },
    });
    return connection;
  }

  /** Called by the budget to end a connection that has held too much memory for too long. */
  abstract evict(bytesMax: number): void;

  get heldBytes(): number {
    return this.isDead ? 0 : this.cutter.heldBytes + this.outputBytes + this.#promisedBytes;
  }

  get isBusy(): boolean {
    return (this.cutter.waitingBytes > 0 && !this.isPutOff) || this.waitingBytes > 0;
  }

  get mayRead(): boolean {
    return this.#mayRead?.(this.cutter.unfinishedBytes) ?? true;
  }

  get isCrowded(): boolean {
    return this.budget?.isCrowded === true;
  }

  /** The current size limit for answers that can be postponed; infinite unless memory is short. */
  get answerBytesMax(): number {
    if (!this.isCrowded) return Number.POSITIVE_INFINITY;
    return this.budget?.isNearlyFull === true ? COUNTED_BYTES_MIN : LARGE_FRAME_BYTES;
  }

  /** Updates the budget right after an answer, because one turn may answer thousands of clients. */
  countAnswer(bytes: number): void {
    if (bytes > COUNTED_BYTES_MIN) this.budget?.update(this, false);
  }

  /** Counts the memory of an answer until `ready` settles. */
  countUntil<T>(ready: Promise<T>, bytes: number): Promise<T> {
    if (bytes <= COUNTED_BYTES_MIN) return ready;
    this.addWaitingAnswer(bytes);
    return ready.finally(() => this.removeWaitingAnswer(bytes));
  }

  /** Counts the memory of an answer that is sent later. */
  addWaitingAnswer(bytes: number): void {
    if (bytes <= COUNTED_BYTES_MIN) return;
    this.#promisedBytes += bytes;
    this.budget?.update(this, true);
  }

  removeWaitingAnswer(bytes: number): void {
    if (bytes > COUNTED_BYTES_MIN) this.#promisedBytes -= bytes;
  }

  grant(): void {
    this.cutter.makeRoom();
    if (this.#largeFrame === 'waiting') this.connection.resume();
    this.#largeFrame = 'arriving';
  }

  override flush(): void {
    super.flush();
    this.budget?.update(this, false);
  }

  override trim(): void {
    super.trim();
    this.budget?.recount(this);
  }

  protected override get waitsForMemory(): boolean {
    return this.#largeFrame === 'waiting';
  }

  protected override drained(): void {
    super.drained();
    this.budget?.update(this, true);
  }

  protected override onRead(bytes: number): void {
    const { budget } = this;
    if (this.closed || budget === undefined) return;
    this.#progressBytes += bytes;
    const hasRead = this.#progressBytes >= PROGRESS_BYTES;
    if (hasRead) this.#progressBytes = 0;
    const { unfinishedBytes } = this.cutter;
    const largeBytes = this.#mayRead === undefined ? LARGE_FRAME_BYTES : LARGE_PASSED_FRAME_BYTES;
    const isNew = unfinishedBytes > largeBytes && this.#largeFrame === 'none';
    if (isNew && !budget.ask(this, unfinishedBytes)) {
      this.#largeFrame = 'waiting';
      this.connection.pause();
    }
    budget.update(this, hasRead && this.connection.unsentBytes === 0);
  }

  /** Call this for each frame. */
  protected noteFrame(): void {
    this.#progressBytes = PROGRESS_BYTES;
    if (this.#largeFrame === 'none') return;
    // Reading was paused for this frame, but bytes that were read earlier have completed it. Resume.
    if (this.#largeFrame === 'waiting') this.connection.resume();
    this.#largeFrame = 'none';
    this.budget?.finish(this);
  }
}
