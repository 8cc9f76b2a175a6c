/** Caches the tiered messages of light queues. A full cache evicts the least recently used queue. */
import type { TieredFile } from '../../../../protocol/bodies/mod.ts';
import { BoundedMap, Semaphore } from '../../../../runtime/mod.ts';
import type { LightQueue, LogStore } from '../../../../store/mod.ts';
import type { Loader, QueueLoads, Waiting } from '../loader.ts';
import type { LightHistory, LightPart, LightPast, Mark } from './light-history.ts';

const LOADS_MAX = 32;
/** Number of cached parts per queue. This many groups can read a queue at different offsets. */
const PARTS_A_QUEUE = 4;
/** Estimated memory of one queue, mark or record, without the bytes of the record. */
const OVERHEAD_BYTES = 256;

export interface LightReadsParts {
  readonly loader: Loader;
  readonly store: LogStore;
  readonly history: LightHistory;
  readonly cacheBytes: number;
  /** Throws a `BucketError` while this broker may not know all files. */
  readonly requireFiles: () => readonly TieredFile[];
  readonly cutoffMsOf: (name: string) => number;
  readonly onLoaded: (name: string) => void;
}

/** Valid until the log's start moves. A queue that is recreated meanwhile has no tiered messages. */
interface QueueState extends Omit<LightPast, 'files'> {
  readonly logStart: number;
  readonly lastStoreMs: number;
  /** The marks cover the offsets from `from` on. */
  known: { readonly from: number; readonly marks: readonly Mark[] };
  parts: readonly LightPart[];
  bytes: number;
  readonly loads: QueueLoads;
}

export class LightReads {
  readonly #parts: LightReadsParts;
  readonly #turns = new Semaphore(LOADS_MAX);
  /** The least recently used comes first. */
  readonly #states: BoundedMap<string, QueueState>;

  constructor(parts: LightReadsParts) {
    this.#parts = parts;
    this.#states = new BoundedMap(parts.cacheBytes, { costOf: ({ bytes }) => bytes });
  }

  /** Finds an offset below the queue's `minOffset`. Returns undefined while the messages are loading. */
  find(queue: LightQueue, offset: number): LightPart | undefined {
    const state = this.#stateOf(queue);
    const part = findPart(state, offset);
    if (part === undefined) void this.#loadIfMissing(state, offset);
    else this.#parts.loader.counts.hits++;
    return part;
  }

  /**
   * Starts a load if `find` needs one, and calls `done` when the load succeeds or fails. Returns false,
   * and never calls `done`, if waiting would not help `find`.
   */
  loads(queue: LightQueue, offset: number, done: () => void): boolean {
    return this.#loadIfMissing(this.#stateOf(queue), offset)?.push(done) !== undefined;
  }

  /** The first message that was stored at `timeMs` or later; `minOffset` if none is tiered. */
  findByTime(queue: LightQueue, timeMs: number): Promise<number> {
    const { history, loader } = this.#parts;
    const state = this.#stateOf(queue);
    return loader.search(this.#turns.run(() => history.findByTime(this.#pastOf(state), timeMs)));
  }

  #stateOf(queue: LightQueue): QueueState {
    const { lastStoreMs, minOffset: end, name } = queue;
    const logStart = this.#parts.store.minOffset;
    const former = this.#states.get(name);
    const empty = { known: { from: end, marks: [] }, parts: [], bytes: OVERHEAD_BYTES };
    const isValid = former?.logStart === logStart && former.end === end;
    const state = isValid
      ? former
      : { ...empty, name, end, logStart, lastStoreMs, loads: new Map() };
    this.#states.renew(name, state);
    return state;
  }

  #pastOf({ end, lastStoreMs, logStart, name }: QueueState): LightPast {
    const cutoffMs = this.#parts.cutoffMsOf(name);
    const mayHave = (file: TieredFile): boolean =>
      file.end <= logStart && file.firstMs <= lastStoreMs && file.lastMs >= cutoffMs;
    return { name, end, files: this.#parts.requireFiles().filter(mayHave) };
  }

  #loadIfMissing(state: QueueState, offset: number): Waiting | undefined {
    if (findPart(state, offset) !== undefined) return undefined;
    return this.#parts.loader.join(state.loads, offset, {
      run: () => this.#turns.run(() => this.#load(state, offset)),
      onFailure: () => {
        // Forget the marks, because their files may have moved or expired.
        state.known = { from: state.end, marks: [] };
      },
      onEnd: () => this.#parts.onLoaded(state.name),
    });
  }

  async #load(state: QueueState, from: number): Promise<void> {
    const { history } = this.#parts;
    const past = this.#pastOf(state);
    const known =
      from < state.known.from ? { from, marks: await history.findMarks(past, from) } : state.known;
    const part = await history.readPart(past, known.marks, from);
    const present = this.#states.get(state.name) ?? state;
    // The size of a state may change only outside of the cache.
    this.#states.delete(state.name);
    state.known = known;
    state.parts = [part, ...state.parts].slice(0, PARTS_A_QUEUE);
    state.bytes = bytesOf(state);
    this.#states.set(state.name, present);
  }
}

function findPart({ parts }: QueueState, offset: number): LightPart | undefined {
  return parts.find(({ end, from }) => from <= offset && offset < end);
}

function bytesOf({ known, parts }: QueueState): number {
  const records = parts.flatMap((part) => part.records);
  const overheadBytes = OVERHEAD_BYTES * (1 + known.marks.length + records.length);
  return records.reduce((sum, { record }) => sum + record.length, overheadBytes);
}
