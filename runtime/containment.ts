/**
 * The boundary between bugs that a server survives and bugs that end it (ADR 37).
 *
 * While a request or a stored message is decoded, checked or read, the state is whole. So a bug
 * there is contained: only that piece of work fails. A bug inside `changeState` may leave half a
 * change. It becomes a `FatalError`, which nothing contains, and recovery repairs the state.
 */
import { AssertionError } from './assert.ts';
import { DiskError } from './disk-error.ts';
import type { Facts, Log } from './log.ts';

/** The state in memory or on disk can no longer be trusted, so the process must end. */
export class FatalError extends AssertionError {}

export const CONTAINED = 'Contained an internal error: please report it';

/** Expected conditions have classes of their own, with other names. */
const BUG_NAMES = /^(?:Assertion|Range|Reference|Syntax|Type|URI)?Error$/;
/** Matches the top frames of a stack. The first frame alone may be `assert` or a function of Node. */
const PLACE = /(?:\n +at .{0,300}){1,4}/;
/** Later kinds of errors are only counted. */
const LOGGED_MAX = 1000;

/** Runs a synchronous change. Decode and check all input before it. */
export function changeState<T>(change: () => T): T {
  try {
    return change();
  } catch (error) {
    throw failedChange(error);
  }
}

/** What `changeState` throws for `error`. The hot path calls it directly, and needs no closure. */
export function failedChange(error: unknown): unknown {
  if (error instanceof FatalError) return error;
  if (error instanceof Error && !BUG_NAMES.test(error.name)) return error;
  return new FatalError(`Cannot finish a change of state: ${String(error)}`, { cause: error });
}

/** The contained errors of one process. */
export class InternalErrors {
  count = 0;
  readonly #log: Pick<Log, 'error'>;
  readonly #logged = new Set<string>();

  constructor(log: Pick<Log, 'error'>) {
    this.#log = log;
  }

  /**
   * Counts `error`, and logs it once for each kind of `work` and place in the code. The caller then
   * fails that work and goes on. A `FatalError` is thrown again; a `DiskError` is no bug.
   */
  contain(work: string, error: unknown, facts?: Facts): void {
    if (error instanceof FatalError) throw error;
    const isBug = !(error instanceof DiskError);
    if (isBug) this.count++;
    const place = error instanceof Error ? PLACE.exec(error.stack ?? '') : null;
    const key = work + (place?.[0] ?? '');
    if (this.#logged.has(key) || this.#logged.size >= LOGGED_MAX) return;
    this.#logged.add(key);
    this.#log.error(isBug ? CONTAINED : 'The disk has failed', { work, ...facts, error });
  }

  /** The result of `run`; undefined if its error was contained. */
  attempt<T>(work: string, run: () => T, facts?: Facts): T | undefined {
    try {
      return run();
    } catch (error) {
      this.contain(work, error, facts);
      return undefined;
    }
  }

  /** Contains the error of work that nobody awaits. */
  watch(work: string, running: Promise<unknown>): void {
    running.catch((error: unknown) => this.contain(work, error));
  }
}
