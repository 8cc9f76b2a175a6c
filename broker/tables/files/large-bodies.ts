/**
 * Encodes bodies with large tables in steps, so that other requests are served in between. The bodies
 * wait in a queue, so a turn of the event loop does not get longer when many clients ask at once.
 *
 * Bound: `WAITING_MAX` bodies. Further requests of clients are refused.
 */

import type { NoteRefusal } from '../../../network/remoting/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import { assert, type Clock, DiskError } from '../../../runtime/mod.ts';

/** Limited because each waiting body holds a snapshot of its table, about a mebibyte. */
const WAITING_MAX = 64;
/** A step takes about a millisecond. */
const STEPS_A_TURN = 2;
/**
 * A body that has waited for `LATE_MS` gets more steps in each turn. Otherwise a busy broker, whose
 * turns are long, would miss the clients' timeout of two or three seconds.
 */
const LATE_MS = 1000;
const STEPS_A_TURN_IF_LATE = 16;
const PARTS_COPIED_A_STEP = 32;

/** `pause` ends a step that has produced no bytes. A promise must resolve before the next step. */
export type BodyPart = Buffer | 'pause' | Promise<void>;

interface Unfinished {
  readonly steps: Iterator<Promise<void> | undefined, Buffer>;
  readonly beginMs: number;
  readonly resolve: (body: Buffer) => void;
  readonly reject: (error: unknown) => void;
}

export class LargeBodies {
  readonly #clock: Clock;
  readonly #noteRefusal: NoteRefusal | undefined;
  readonly #waiting: Unfinished[] = [];
  /** The number of bodies that are out of the queue because they wait for a promise. */
  #away = 0;

  /** Omit `noteRefusal` for the broker's own bodies. Then no body is refused. */
  constructor(clock: Clock, noteRefusal?: NoteRefusal) {
    this.#noteRefusal = noteRefusal;
    this.#clock = clock;
  }

  /** Joins the parts. A body of one part skips the queue. Throws a `Failure` if too many bodies wait. */
  join(parts: Iterable<BodyPart>): Promise<Buffer> {
    const { promise, reject, resolve } = Promise.withResolvers<Buffer>();
    const body = { steps: joinInSteps(parts), beginMs: this.#clock.monotonicMs(), reject, resolve };
    const outcome = advance(body, STEPS_A_TURN);
    if (outcome === 'ended') return promise;
    if (this.#waiting.length + this.#away >= WAITING_MAX && this.#noteRefusal !== undefined) {
      this.#noteRefusal('largeLists', { allowed: WAITING_MAX });
      throw new Failure('SystemBusy', `Cannot make the list now: ${WAITING_MAX} large ones wait`);
    }
    if (outcome === undefined) this.#enqueue(body);
    else void this.#enqueueAfter(outcome, body);
    return promise;
  }

  #enqueue(body: Unfinished): void {
    if (this.#waiting.push(body) === 1) this.#clock.endOfTurn(() => this.#continue());
  }

  async #enqueueAfter(promise: Promise<void>, body: Unfinished): Promise<void> {
    this.#away++;
    await promise;
    this.#away--;
    this.#enqueue(body);
  }

  #continue(): void {
    const [oldest] = this.#waiting;
    assert(oldest !== undefined, 'a body that waits');
    const isLate = this.#clock.monotonicMs() - oldest.beginMs > LATE_MS;
    const outcome = advance(oldest, isLate ? STEPS_A_TURN_IF_LATE : STEPS_A_TURN);
    if (outcome !== undefined) this.#waiting.shift();
    if (outcome instanceof Promise) void this.#enqueueAfter(outcome, oldest);
    if (this.#waiting.length > 0) this.#clock.endOfTurn(() => this.#continue());
  }
}

/**
 * Copies the table's entries, to be read once, in later turns. Values are not copied, so the table's
 * owner must replace a value instead of changing it.
 */
export function snapshotOf<K, V>(table: ReadonlyMap<K, V>): Iterable<readonly [K, V]> {
  return pairsOf([...table.keys()], [...table.values()]);
}

function* pairsOf<K, V>(keys: readonly K[], values: readonly V[]): Generator<readonly [K, V]> {
  for (const [at, key] of keys.entries()) yield [key, values[at] as V];
}

/** Copies in steps too, because filling a large new buffer takes too long for one turn. */
function* joinInSteps(parts: Iterable<BodyPart>): Generator<Promise<void> | undefined, Buffer> {
  const made: Buffer[] = [];
  for (const part of parts) {
    if (Buffer.isBuffer(part)) made.push(part);
    yield part instanceof Promise ? part : undefined;
  }
  const body = Buffer.allocUnsafe(made.reduce((bytes, { length }) => bytes + length, 0));
  let at = 0;
  for (const [index, part] of made.entries()) {
    at += part.copy(body, at);
    if ((index + 1) % PARTS_COPIED_A_STEP === 0) yield;
  }
  return body;
}

/** Runs up to `count` steps. Returns `ended`, a promise to wait for, or undefined to continue. */
function advance({ reject, resolve, steps }: Unfinished, count: number) {
  try {
    for (let left = count; left > 0; left--) {
      const step = steps.next();
      if (step.done === true) resolve(step.value);
      if (step.value !== undefined) return step.done === true ? 'ended' : step.value;
    }
    return undefined;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    reject(error);
    return 'ended';
  }
}
