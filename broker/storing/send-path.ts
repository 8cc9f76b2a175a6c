/**
 * The end of a turn: write the log, answer the senders, and then show consumers what is safe.
 * Features register their work for a step of it. For events of the log they use `store.observe`.
 *
 * Each hook runs once a turn, never for a message. The hooks of a step must not rely on their order.
 */
import type { EndingTurn } from '../../remoting/mod.ts';
import type { AppendStore, LogStore } from '../../store/mod.ts';
import type { Intake } from './intake.ts';

/** The steps, in the order in which they run. */
interface Hooks {
  /** What is appended here is written in this turn. */
  readonly beforeWrite: (() => void)[];
  readonly afterWrite: (() => void)[];
  /** Senders whose messages are safe have their answers prepared, but not sent yet. */
  readonly afterRelease: (() => void)[];
  /** The answers are sent, and the queues have the confirmed messages. */
  readonly afterCommit: ((turn: EndingTurn) => void)[];
  /** Gets the log offset up to which senders are answered. */
  readonly atEnd: ((safeEnd: number) => void)[];
}

export interface SendPathParts {
  readonly store: LogStore & AppendStore;
  readonly intake: Intake;
  /** Port to replication: the log offset up to which messages are as safe as configured. */
  readonly takeSafeEnd: () => number;
  /** Port to the server: requests the end-of-turn work of this turn. */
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

  /** Writes messages before their answers are sent. */
  makeSafe(): void {
    const { intake, store, takeSafeEnd } = this.#parts;
    for (const hook of this.#hooks.beforeWrite) hook();
    store.write();
    for (const hook of this.#hooks.afterWrite) hook();
    intake.release(store.writtenEnd, takeSafeEnd());
    for (const hook of this.#hooks.afterRelease) hook();
  }

  /** Runs while producers prepare their next messages. */
  confirm(turn: EndingTurn): void {
    const { store, takeSafeEnd } = this.#parts;
    store.commit();
    for (const hook of this.#hooks.afterCommit) hook(turn);
    const safeEnd = takeSafeEnd();
    for (const hook of this.#hooks.atEnd) hook(safeEnd);
  }

  /** Written messages are answered in the same turn. A sync ends between turns and needs a new turn. */
  #watchSyncs(): void {
    const { schedule, store } = this.#parts;
    if (store.flushedEnd === this.#flushedEnd) return;
    this.#flushedEnd = store.flushedEnd;
    schedule();
  }
}
