/**
 * Encodes bodies with large tables in steps, so that other requests are served in between. The
 * bodies wait in a queue, so a turn of the event loop does not get longer when many clients ask at
 * once.
 *
 * Bound: `WAITING_MAX` bodies. Further ones of clients are refused.
 */
import { Failure } from '../../protocol/mod.ts';
import type { NoteRefusal } from '../../remoting/mod.ts';
import { assert, type Clock } from '../../runtime/mod.ts';

/** A body that waits holds a snapshot of its table, about a mebibyte. */
const WAITING_MAX = 64;
/** A step takes about a millisecond. */
const STEPS_A_TURN = 2;
/**
 * Clients give up after two or three seconds. On a busy broker, whose turns are long, a body that
 * has waited for `LATE_MS` therefore gets more of each turn.
 */
const LATE_MS = 1000;
const STEPS_A_TURN_IF_LATE = 16;
const PARTS_COPIED_A_STEP = 32;

interface Unfinished {
  readonly steps: Iterator<void, Buffer>;
  readonly beginMs: number;
  readonly resolve: (body: Buffer) => void;
}

export class LargeBodies {
  readonly #clock: Clock;
  readonly #noteRefusal: NoteRefusal | undefined;
  readonly #waiting: Unfinished[] = [];

  /** Without `noteRefusal` the bodies are the broker's own, and none is refused. */
  constructor(clock: Clock, noteRefusal?: NoteRefusal) {
    this.#noteRefusal = noteRefusal;
    this.#clock = clock;
  }

  /**
   * Resolves with all parts in one buffer. A body of one part does not wait for others. A `pause`
   * ends a step of work that has no part yet. Throws a `Failure` if too many wait.
   */
  join(parts: Iterable<Buffer | 'pause'>): Promise<Buffer> {
    const { promise, resolve } = Promise.withResolvers<Buffer>();
    const body = { steps: joinInSteps(parts), beginMs: this.#clock.monotonicMs(), resolve };
    if (!advance(body, STEPS_A_TURN)) this.#enqueue(body);
    return promise;
  }

  #enqueue(body: Unfinished): void {
    if (this.#waiting.length >= WAITING_MAX && this.#noteRefusal !== undefined) {
      this.#noteRefusal('largeLists', { allowed: WAITING_MAX });
      throw new Failure('SystemBusy', `Cannot make the list now: ${WAITING_MAX} large ones wait`);
    }
    if (this.#waiting.push(body) === 1) this.#clock.endOfTurn(() => this.#continue());
  }

  #continue(): void {
    const [oldest] = this.#waiting;
    assert(oldest !== undefined, 'a body that waits');
    const isLate = this.#clock.monotonicMs() - oldest.beginMs > LATE_MS;
    if (advance(oldest, isLate ? STEPS_A_TURN_IF_LATE : STEPS_A_TURN)) this.#waiting.shift();
    if (this.#waiting.length > 0) this.#clock.endOfTurn(() => this.#continue());
  }
}

/**
 * The entries that the table has now, to be read once, in later turns. Values are not copied, so
 * their owner must replace them and never change them.
 */
export function snapshotOf<K, V>(table: ReadonlyMap<K, V>): Iterable<readonly [K, V]> {
  return pairsOf([...table.keys()], [...table.values()]);
}

function* pairsOf<K, V>(keys: readonly K[], values: readonly V[]): Generator<readonly [K, V]> {
  for (const [at, key] of keys.entries()) yield [key, values[at] as V];
}

/** Even the copy into one buffer takes too long for one turn, because its memory is new. */
function* joinInSteps(parts: Iterable<Buffer | 'pause'>): Generator<void, Buffer> {
  const made: Buffer[] = [];
  for (const part of parts) {
    if (part !== 'pause') made.push(part);
    yield;
  }
  const body = Buffer.allocUnsafe(made.reduce((bytes, { length }) => bytes + length, 0));
  let at = 0;
  for (const [index, part] of made.entries()) {
    at += part.copy(body, at);
    if ((index + 1) % PARTS_COPIED_A_STEP === 0) yield;
  }
  return body;
}

/** Returns true if the body is finished. */
function advance({ steps, resolve }: Unfinished, count: number): boolean {
  for (let left = count; left > 0; left--) {
    const step = steps.next();
    if (step.done !== true) continue;
    resolve(step.value);
    return true;
  }
  return false;
}
