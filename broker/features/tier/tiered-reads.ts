/**
 * Caches tiered messages for the readers of the store.
 *
 * For a sequential reader, the next parts are prefetched, each larger than the last. When the cache is
 * full, the least recently used part is evicted. Running loads use at most as much memory as the cache.
 */
import type { TieredFile } from '../../../protocol/bodies/mod.ts';
import { BoundedMap, freeMemoryOf, Semaphore } from '../../../runtime/mod.ts';
import {
  type ConsumeQueue,
  skipRecords,
  type TieredRecords,
  type TopicTier,
} from '../../../store/mod.ts';
import { queueKey, type Run, topicKey } from './directory.ts';
import type { History, Wanted } from './history.ts';
import type { Loader, QueueLoads, Waiting } from './loader.ts';
import type { TieredTimes } from './tiered-times.ts';

const FIRST_PART_BYTES = 256 * 1024;
const PART_BYTES_MAX = 4 * 1024 * 1024;
/** Number of parts to prefetch. These, the current and the previous part fill a reader's cache. */
const PARTS_AHEAD = 2;
/** The memory of a part without its records. */
const PART_OVERHEAD_BYTES = 32 * 1024;
/**
 * Maximum number of parallel searches for a queue's start, so that they do not delay readers. A search
 * beyond the limit is not queued: it must be requested again.
 */
const SEARCHES_MAX = 4;
/** After this time, a queue without tiered messages is searched again. */
const EMPTY_MS = 60_000;

export interface TieredReadsParts {
  readonly loader: Loader;
  readonly times: TieredTimes;
  readonly history: History;
  readonly cacheBytes: number;
  /** Throws a `BucketError` while this broker may not know all files. */
  readonly requireFiles: () => readonly TieredFile[];
  readonly cutoffMs: (keptMs: number) => number;
  readonly onLoaded: (queue: ConsumeQueue) => void;
}

/** All messages that a queue has from the offset `from` to `end`. */
interface Extent {
  readonly from: number;
  readonly end: number;
  readonly bytes: number;
  /** The start of the file with these messages. */
  readonly near?: number;
}

interface Part extends Extent {
  readonly records: Buffer;
  readonly runs: readonly Run[];
  /** Where the last read began. The next read usually begins a few records later. */
  last?: { readonly offset: number; readonly skippedBytes: number };
}

interface QueueState {
  readonly queue: ConsumeQueue;
  readonly key: string;
  /** Changes when the topic is created again. */
  readonly id: number;
  readonly keptMs: number;
  readonly parts: Set<Part>;
  readonly loads: QueueLoads;
  /** The ranges that running loads have found and are fetching. */
  readonly coming: Set<Extent>;
  /** The first offset that may still have a message. Valid until messages from `startMs` expire. */
  start: number;
  startMs: number;
  isSearched: boolean;
  /** If true, the next load fetches only one run, so damage in a later run cannot make it fail. */
  hasFailed: boolean;
}

export class TieredReads {
  readonly #parts: TieredReadsParts;
  /** The least recently used comes first. */
  readonly #cache: BoundedMap<Part, QueueState>;
  /** The queues that have a cached part, or are loading one. They get equal shares of the cache. */
  readonly #readers = new Set<QueueState>();
  readonly #turns: Semaphore;
  #searches = 0;
  #lastId = 0;

  constructor(parts: TieredReadsParts) {
    this.#parts = parts;
    this.#turns = new Semaphore(parts.cacheBytes);
    this.#cache = new BoundedMap(parts.cacheBytes, {
      costOf: (_owner, part) => bytesOf(part),
      onDrop: (owner, part) => this.#drop(owner, part),
    });
  }

  open(topic: string, keptMs: number): TopicTier {
    const states = new WeakMap<ConsumeQueue, QueueState>();
    const stateOf = (queue: ConsumeQueue): QueueState => {
      const state = states.get(queue) ?? newState(queue, topicKey(topic), keptMs, ++this.#lastId);
      states.set(queue, state);
      return state;
    };
    return {
      startOf: (queue) => this.#startOf(stateOf(queue)),
      find: (queue, offset, goesOn) => this.#find(stateOf(queue), offset, goesOn),
      loads: (queue, offset, done) =>
        this.#loadIfMissing(stateOf(queue), offset)?.push(done) !== undefined,
      findByTime: (queue, timeMs) =>
        this.#parts.loader.search(this.#findByTime(stateOf(queue), timeMs)),
      timeOf: (queue, offset) => this.#timeOf(stateOf(queue), offset),
      forget: (queue) => void states.delete(queue),
    };
  }

  #startOf(state: QueueState): number {
    const isCurrent = state.startMs >= this.#parts.cutoffMs(state.keptMs);
    if (!isCurrent && !state.isSearched && this.#searches < SEARCHES_MAX) {
      state.isSearched = true;
      this.#searches++;
      void this.#parts.loader.attempt(this.#searchStart(state)).then(() => {
        state.isSearched = false;
        this.#searches--;
      });
    }
    return state.start;
  }

  async #searchStart(state: QueueState): Promise<void> {
    const { cutoffMs, history, requireFiles } = this.#parts;
    const { key, start: offset } = state;
    const { minOffset } = state.queue;
    const fromMs = cutoffMs(state.keptMs);
    const found = await history.findRuns(requireFiles(), { key, offset, fromMs });
    const { first = minOffset, lastMs = fromMs + EMPTY_MS } = found?.runs[0] ?? {};
    state.start = Math.max(state.start, first);
    state.startMs = lastMs;
  }

  #find(state: QueueState, offset: number, goesOn: boolean): TieredRecords | undefined {
    const part = findPart(state, offset);
    if (part === undefined) return void this.#loadIfMissing(state, offset);
    this.#parts.loader.counts.hits++;
    this.#cache.renew(part, state);
    if (goesOn && offset > part.from) this.#readAhead(state, part);
    const fromMs = this.#parts.cutoffMs(state.keptMs);
    return { records: skipIn(part, offset, fromMs).rest, end: part.end };
  }

  #readAhead(state: QueueState, part: Part): void {
    // Prefetch only within the reader's cache share. More parts would be evicted before their use.
    let left = Math.min(PARTS_AHEAD, Math.floor(this.#shareBytes / bytesOf(part)) - 1);
    let last: Extent | undefined = part;
    for (; last !== undefined && last.end < state.queue.minOffset && left > 0; left--) {
      void this.#loadIfMissing(state, last.end);
      last = findExtent(state, last.end);
    }
  }

  get #shareBytes(): number {
    return this.#parts.cacheBytes / this.#readers.size;
  }

  #loadIfMissing(state: QueueState, wanted: number): Waiting | undefined {
    if (findPart(state, wanted) !== undefined) return undefined;
    const offset = findIn(state.coming, wanted)?.from ?? wanted;
    this.#readers.add(state);
    return this.#parts.loader.join(state.loads, offset, {
      run: () => this.#load(state, offset),
      onFailure: () => {
        state.hasFailed = true;
      },
      onEnd: () => {
        this.#dropIfIdle(state);
        this.#parts.onLoaded(state.queue);
      },
    });
  }

  async #load(state: QueueState, from: number): Promise<void> {
    const { cutoffMs, history, requireFiles } = this.#parts;
    const { key } = state;
    const { minOffset } = state.queue;
    const before = findExtent(state, from - 1);
    const wanted = { key, offset: from, fromMs: cutoffMs(state.keptMs), near: before?.near };
    const found = await history.findRuns(requireFiles(), wanted);
    if (found === undefined) {
      const nothing = { bytes: 0, records: Buffer.alloc(0), runs: [] };
      return this.#keep(state, { ...nothing, from, end: minOffset });
    }
    const shareBytes = Math.min(PART_BYTES_MAX, this.#shareBytes / (PARTS_AHEAD + 2));
    const bytesMax = Math.min(shareBytes, 4 * (before?.bytes ?? 0));
    const { position } = found.runs[0];
    const limit = position + (state.hasFailed ? 0 : Math.max(FIRST_PART_BYTES, bytesMax));
    const runs = found.runs.filter(
      (run, index) => index === 0 || run.position + run.bytes <= limit,
    );
    const last = runs.at(-1) as Run;
    const bytes = last.position + last.bytes - position;
    const extent = { from, end: last.end, bytes, near: found.file.start };
    state.coming.add(extent);
    try {
      // Read the first part on this thread, so that a new reader does not wait for a thread to start.
      const read = bytes > FIRST_PART_BYTES ? 'readOnThread' : 'read';
      const records = await this.#turns.run(
        () => history[read](found.file, { position, bytes }),
        bytes,
      );
      state.hasFailed = false;
      this.#keep(state, { ...extent, records, runs });
    } finally {
      state.coming.delete(extent);
    }
  }

  async #findByTime(state: QueueState, timeMs: number): Promise<number | undefined> {
    const { cutoffMs, history, requireFiles } = this.#parts;
    const fromMs = Math.max(timeMs, cutoffMs(state.keptMs));
    const found = await history.findRuns(requireFiles(), { key: state.key, offset: 0, fromMs });
    if (found === undefined) return undefined;
    const [run] = found.runs;
    return skipRecords(await history.read(found.file, run), 0, fromMs).first ?? run.end;
  }

  /** A message's store time. Tries the cache first, so usually only idle readers cause requests. */
  #timeOf(state: QueueState, offset: number): number | undefined | Promise<void> {
    const fromMs = this.#parts.cutoffMs(state.keptMs);
    const part = findPart(state, offset);
    const search = () => this.#searchTime({ key: state.key, offset, fromMs });
    const cachedMs = part && skipIn(part, offset, fromMs).storeMs;
    return cachedMs ?? this.#parts.times.timeOf(`${state.id} ${offset}`, fromMs, search);
  }

  async #searchTime(wanted: Wanted): Promise<number | undefined> {
    const { history, requireFiles } = this.#parts;
    const found = await history.findRuns(requireFiles(), wanted);
    if (found === undefined) return undefined;
    const [run] = found.runs;
    const { fromMs, offset } = wanted;
    if (Math.max(offset, run.first) === run.end - 1) return run.lastMs;
    return skipRecords(await history.read(found.file, run), offset, fromMs).storeMs ?? run.lastMs;
  }

  #keep(state: QueueState, part: Part): void {
    this.#cache.set(part, state);
    state.parts.add(part);
  }

  #drop(owner: QueueState, part: Part): void {
    owner.parts.delete(part);
    freeMemoryOf(part.records);
    this.#dropIfIdle(owner);
  }

  #dropIfIdle(state: QueueState): void {
    if (state.parts.size + state.loads.size === 0) this.#readers.delete(state);
  }
}

function newState(queue: ConsumeQueue, ofTopic: string, keptMs: number, id: number): QueueState {
  const unknown = { start: 0, startMs: Number.NEGATIVE_INFINITY, isSearched: false };
  const key = queueKey(ofTopic, queue.queueId);
  const empty = { parts: new Set<Part>(), loads: new Map(), coming: new Set<Extent>() };
  return { ...unknown, ...empty, hasFailed: false, queue, key, id, keptMs };
}

function findPart({ parts }: QueueState, offset: number): Part | undefined {
  return findIn(parts, offset);
}

function findExtent({ coming, parts }: QueueState, offset: number): Extent | undefined {
  return findIn(parts, offset) ?? findIn(coming, offset);
}

function findIn<One extends Extent>(all: ReadonlySet<One>, offset: number): One | undefined {
  for (const one of all) if (one.from <= offset && offset < one.end) return one;
  return undefined;
}

function skipIn(part: Part, offset: number, fromMs: number) {
  const { last, records, runs } = part;
  const run = runs.find(({ end }) => end > offset);
  const runAt = (run?.position ?? 0) - (runs[0]?.position ?? 0);
  const from =
    last !== undefined && last.offset <= offset ? Math.max(runAt, last.skippedBytes) : runAt;
  const found = skipRecords(records.subarray(from), offset, fromMs);
  if (found.first !== undefined) {
    part.last = {
      offset: Math.max(offset, found.first),
      skippedBytes: records.length - found.rest.length,
    };
  }
  return found;
}

function bytesOf({ records }: Part): number {
  return records.length + PART_OVERHEAD_BYTES;
}
