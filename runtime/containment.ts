/**
 * Separates the bugs that a server survives from the bugs that end the process (ADR 37).
 *
 * Decoding, checking or reading a request or a stored message leaves the state consistent. A bug in
 * such code is contained: only that piece of work fails. A bug inside `changeState` may leave a change
 * half done. That bug becomes a `FatalError`, which ends the process. Recovery then repairs the state.
 */
import { DiskError } from './disk.ts';
import type { Facts, Log } from './log.ts';

/** A failed assertion is a bug, never an external failure. Only this file may catch it and continue. */
export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

export function assert(condition: boolean, expected: string): asserts condition {
  if (!condition) throw new AssertionError(`Expected ${expected}`);
}

/** The state in memory or on disk can no longer be trusted, so the process must end. */
export class FatalError extends AssertionError {}

export const CONTAINED = 'Contained an internal error: please report it';

/** The names of errors that mean a bug. Expected failures have their own classes and names. */
const BUG_NAMES = /^(?:Assertion|Range|Reference|Syntax|Type|URI)?Error$/;
/** Matches the top four frames of a stack. The first frame alone may be `assert` or Node's code. */
const PLACE = /(?:\n +at .{0,300}){1,4}/;
/** Maximum number of different errors that are logged. Further errors are only counted. */
const LOGGED_MAX = 1000;

/** Runs a synchronous change of state, in which a bug is fatal. Decode and check all input first. */
export function changeState<T>(change: () => T): T {
  try {
    return change();
  } catch (error) {
    throw failedChange(error);
  }
}

/** The error that `changeState` throws for `error`. Hot paths call it directly to avoid a closure. */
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
   * fails that work and goes on. A `FatalError` is thrown again. A `DiskError` does not count as a bug.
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
