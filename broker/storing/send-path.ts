/**
 * The work at the end of a turn: write the log, answer the senders, and then show the safe messages to
 * consumers. Features register hooks for these steps. For events of the log, they use `store.observe`.
 *
 * Each hook runs once per turn, not per message. The hooks of one step must not rely on their order.
 */
import type { EndingTurn } from '../../network/remoting/mod.ts';
import type { AppendStore, LogStore } from '../../store/mod.ts';
import type { Intake } from './intake.ts';

/** The steps, in the order in which they run. */
interface Hooks {
  /** Records that these hooks append are written in this turn. */
  readonly beforeWrite: (() => void)[];
  readonly afterWrite: (() => void)[];
  /** Run when the answers for safe messages are prepared, but not sent yet. */
  readonly afterRelease: (() => void)[];
  /** Run when the answers are sent, and the confirmed messages are in their queues. */
  readonly afterCommit: ((turn: EndingTurn) => void)[];
  /** These hooks get the log offset up to which senders have been answered. */
  readonly atEnd: ((safeEnd: number) => void)[];
}

export interface SendPathParts {
  readonly store: LogStore & AppendStore;
  readonly intake: Intake;
  /** Returns the log offset up to which messages have the configured durability. */
  readonly takeSafeEnd: () => number;
  readonly schedule: () => void;
}

export class SendPath {
  readonly #parts: SendPathParts;
  readonly #hooks: Hooks = {
    beforeWrite: [],
    afterWrite: [],
    afterRelease: [],
    afterCommit: [],
    atEnd: [],
  };
  #flushedEnd: number;

  constructor(parts: SendPathParts) {
    const { intake, store } = parts;
    this.#parts = parts;
    this.#flushedEnd = store.flushedEnd;
    store.observe({ onWatermark: () => this.#watchSyncs(), onLost: (from) => intake.refuse(from) });
  }

  on<Step extends keyof Hooks>(step: Step, hook: Hooks[Step][number]): void {
    (this.#hooks[step] as unknown[]).push(hook);
  }

  /** Writes the log, and then prepares the answers for the messages that are safe. */
  makeSafe(): void {
    const { intake, store, takeSafeEnd } = this.#parts;
    for (const hook of this.#hooks.beforeWrite) hook();
    store.write();
    for (const hook of this.#hooks.afterWrite) hook();
    intake.release(store.writtenEnd, takeSafeEnd());
    for (const hook of this.#hooks.afterRelease) hook();
  }

  /** Shows safe messages to consumers. Runs after the answers are sent, so producers need not wait. */
  confirm(turn: EndingTurn): void {
    const { store, takeSafeEnd } = this.#parts;
    store.commit();
    for (const hook of this.#hooks.afterCommit) hook(turn);
    const safeEnd = takeSafeEnd();
    for (const hook of this.#hooks.atEnd) hook(safeEnd);
  }

  /** Schedules end-of-turn work when a sync has finished, because a sync finishes between turns. */
  #watchSyncs(): void {
    const { schedule, store } = this.#parts;
    if (store.flushedEnd === this.#flushedEnd) return;
    this.#flushedEnd = store.flushedEnd;
    schedule();
  }
}
