/**
 * Reads the queues of a topic in the order of store time, forwards or backwards, and returns the
 * messages that pass a filter. Each call is limited in messages, bytes and time, and returns where to
 * continue. To save memory, a message is reduced to the result of the caller's `keep` function.
 */
import {
  type OffsetRange,
  type QueueStatus,
  type ReceivedMessage,
  RemoteRefusal,
} from '../../client/mod.ts';
import {
  Failure,
  FilterSyntaxError,
  parseTagExpression,
  readExpression,
} from '../../protocol/mod.ts';
import { inParallel } from '../../runtime/mod.ts';
import type { Masters } from '../brokers/masters.ts';
import { offsetAt } from '../topics/queues.ts';
import { withPlainBody } from './bodies.ts';

const BUDGET = { messages: 20_000, bytes: 64 * 2 ** 20, ms: 1000 };
const READ = { messages: 32, bytes: 256 * 2 ** 10 };
const QUEUES_AT_ONCE = 4;

export interface MessageFilter {
  /** A tag expression such as `TagA || TagB`. */
  readonly tag?: string | undefined;
  /** Text to look for in the body and the keys. */
  readonly text?: string | undefined;
  /** An SQL92 expression over the message's properties. */
  readonly sql?: string | undefined;
}

/** Maps `brokerName:queueId` to the next message's offset (plus 1 when reading backwards). */
type Positions = ReadonlyMap<string, number>;

export interface MessageScan extends MessageFilter {
  readonly queues: readonly QueueStatus[];
  readonly isForwards: boolean;
  readonly fromTimestamp?: number | undefined;
  /** The end of the range, exclusive. */
  readonly toTimestamp?: number | undefined;
  readonly positions: Positions;
  readonly count: number;
  /** Whether `keep` needs decompressed bodies. */
  readonly withBodies?: boolean;
}

export interface ScanResult<T> {
  readonly messages: readonly T[];
  readonly positions: Positions;
  readonly hasMore: boolean;
  readonly scanned: number;
  /** Why brokers refused to read some queues, for example because the queues are write-only. */
  readonly refusals: readonly string[];
}

interface Entry<T> {
  readonly queueOffset: number;
  readonly timestamp: number;
  /** Undefined if the filter has rejected the message. */
  readonly kept: T | undefined;
}

interface Lane<T> {
  readonly queue: QueueStatus;
  /** The scan has processed the messages before this position. */
  position: number;
  /** The messages before this position have been fetched from the broker. */
  readPosition: number;
  readCount: number;
  /** Fetched messages that are not processed yet. The next message is at the end of the array. */
  entries: Entry<T>[];
}

export async function scanMessages<T>(
  masters: Masters,
  scan: MessageScan,
  keep: (message: ReceivedMessage) => T,
): Promise<ScanResult<T>> {
  const scanner = new Scanner<T>(masters, scan, keep);
  await scanner.open();
  return scanner.take();
}

/**
 * Yields all selected messages, queue by queue, and holds only a few in memory. Throws at once if the
 * filter is malformed.
 */
export function readAllMessages(
  masters: Masters,
  scan: Omit<MessageScan, 'isForwards' | 'positions' | 'count' | 'withBodies'>,
): AsyncIterable<ReceivedMessage> {
  const filter = filterOf(scan);
  const placeOf = (timestamp: number | undefined) => timestamp && new Date(timestamp);
  async function* read(): AsyncGenerator<ReceivedMessage> {
    for (const queue of scan.queues) {
      const from = await offsetAt(masters, queue, placeOf(scan.fromTimestamp) || 'first');
      const to = await offsetAt(masters, queue, placeOf(scan.toTimestamp) || 'last');
      const messages = masters.inspector.messages(masters.addressOf(queue), queue, { from, to });
      for await (const stored of messages) {
        if (!filter.passesProperties(stored)) continue;
        const message = await withPlainBody(masters, stored);
        if (filter.passesText(message)) yield message;
      }
    }
  }
  return read();
}

class Scanner<T> {
  readonly #masters: Masters;
  readonly #scan: MessageScan;
  readonly #keep: (message: ReceivedMessage) => T;
  readonly #filter: ReturnType<typeof filterOf>;
  readonly #lanes: Lane<T>[] = [];
  readonly #refusals: string[] = [];
  #bytes = 0;

  constructor(masters: Masters, scan: MessageScan, keep: (one: ReceivedMessage) => T) {
    this.#masters = masters;
    this.#scan = scan;
    this.#keep = keep;
    this.#filter = filterOf(scan);
  }

  async open(): Promise<void> {
    await inParallel(QUEUES_AT_ONCE, this.#scan.queues, async (queue) => {
      const position = await this.#startOf(queue);
      const lane = { queue, position, readPosition: position, readCount: 1, entries: [] };
      this.#lanes.push(lane);
      await this.#fill(lane).catch((error: unknown) => {
        if (!(error instanceof RemoteRefusal)) throw error;
        this.#refusals.push(error.message);
      });
    });
  }

  async take(): Promise<ScanResult<T>> {
    const { clock } = this.#masters.runtime;
    const { count, isForwards } = this.#scan;
    const endMs = clock.monotonicMs() + BUDGET.ms;
    const bytesMax = this.#bytes + BUDGET.bytes;
    const messages: T[] = [];
    let scanned = 0;
    let lane = this.#findNext();
    while (lane !== undefined && messages.length < count && scanned < BUDGET.messages) {
      const { kept, queueOffset } = lane.entries.pop() as Entry<T>;
      lane.position = isForwards ? queueOffset + 1 : queueOffset;
      scanned++;
      if (kept !== undefined) messages.push(kept);
      if (lane.entries.length === 0) {
        await this.#fill(lane);
        if (this.#bytes > bytesMax || clock.monotonicMs() > endMs) break;
      }
      lane = this.#findNext();
    }
    const positions = new Map(this.#scan.positions);
    for (const { queue, position } of this.#lanes) positions.set(keyOf(queue), position);
    return {
      messages,
      positions,
      hasMore: this.#findNext() !== undefined,
      scanned,
      refusals: this.#refusals.slice(0, 3),
    };
  }

  async #startOf(queue: QueueStatus): Promise<number> {
    const { isForwards, fromTimestamp, toTimestamp, positions } = this.#scan;
    const known = positions.get(keyOf(queue));
    if (known !== undefined) return Math.min(Math.max(known, queue.offsetMin), queue.offsetMax);
    const timestamp = isForwards ? fromTimestamp : toTimestamp;
    if (timestamp === undefined) return isForwards ? queue.offsetMin : queue.offsetMax;
    if (timestamp > queue.lastUpdateTimestamp) return queue.offsetMax;
    return offsetAt(this.#masters, queue, new Date(timestamp));
  }

  async #fill(lane: Lane<T>): Promise<void> {
    const { isForwards } = this.#scan;
    const { queue, readPosition: at, readCount: count } = lane;
    const end = isForwards ? queue.offsetMax : queue.offsetMin;
    if (at === end) return;
    let largest = 1;
    const read = async (range: OffsetRange): Promise<Entry<T>[]> => {
      const entries: Entry<T>[] = [];
      const address = this.#masters.addressOf(queue);
      for await (const message of this.#masters.inspector.messages(address, queue, range)) {
        const { queueOffset, storeTimestamp: timestamp } = message;
        const { kept, bytes } = await this.#examine(message);
        // A read that begins inside a batch returns the whole batch.
        if (queueOffset >= range.from) entries.push({ queueOffset, timestamp, kept });
        largest = Math.max(largest, bytes);
        this.#bytes += bytes;
      }
      return entries;
    };
    lane.entries = isForwards
      ? (await read({ from: at, to: end, count })).reverse()
      : await readBackwards({ from: end, to: at, count }, read);
    const last = lane.entries[0]?.queueOffset;
    lane.readPosition = last === undefined ? end : last + Number(isForwards);
    lane.readCount = Math.min(READ.messages, 4 * count, Math.ceil(READ.bytes / largest));
  }

  /** Filters a message. Its decompressed body is released afterwards, unless `keep` returns it. */
  async #examine(stored: ReceivedMessage): Promise<{ kept?: T | undefined; bytes: number }> {
    if (!this.#filter.passesProperties(stored)) return { bytes: stored.body.length };
    const { withBodies = false, text = '' } = this.#scan;
    const message = withBodies || text !== '' ? await withPlainBody(this.#masters, stored) : stored;
    const kept = this.#filter.passesText(message) ? this.#keep(message) : undefined;
    return { kept, bytes: message.body.length };
  }

  #findNext(): Lane<T> | undefined {
    const { isForwards, fromTimestamp = -Infinity, toTimestamp = Infinity } = this.#scan;
    let best: Lane<T> | undefined;
    let bestRank = isForwards ? toTimestamp : 1 - fromTimestamp;
    for (const lane of this.#lanes) {
      const timestamp = lane.entries.at(-1)?.timestamp;
      if (timestamp === undefined) continue;
      const rank = isForwards ? timestamp : -timestamp;
      if (rank < bestRank) {
        best = lane;
        bestRank = rank;
      }
    }
    return best;
  }
}

function keyOf({ brokerName, queueId }: QueueStatus): string {
  return `${brokerName}:${queueId}`;
}

function filterOf({ tag = '', text = '', sql = '' }: MessageFilter) {
  const tags = parseTagExpression(tag);
  if (tags === undefined) {
    throw new Failure('InvalidParameter', `Cannot filter by "${tag}": expected TagA || TagB`);
  }
  const evaluate = sql.trim() === '' ? () => true : requireExpression(sql);
  const bytes = Buffer.from(text);
  return {
    passesProperties: (message: ReceivedMessage): boolean =>
      (tags.length === 0 || tags.includes(message.tags ?? '')) &&
      evaluate(message.properties) === true,
    passesText: ({ body, keys }: ReceivedMessage): boolean =>
      body.includes(bytes) || keys.some((key) => key.includes(text)),
  };
}

function requireExpression(sql: string): ReturnType<typeof readExpression> {
  try {
    return readExpression(sql);
  } catch (error) {
    if (!(error instanceof FilterSyntaxError)) throw error;
    throw new Failure('InvalidParameter', `Cannot read the SQL92 filter: ${error.message}`);
  }
}

const GROWTH = 4;

/**
 * Reads the last messages before an offset. Brokers read only forwards, and a compacted queue may have
 * gaps of any size. So this reads ever larger ranges before the offset, until it has enough messages.
 *
 * The last `count` messages of the range, in order. `read` returns the first messages of a range.
 */
export async function readBackwards<T extends { readonly queueOffset: number }>(
  { from: start, to: end, count }: Required<OffsetRange>,
  read: (range: OffsetRange) => Promise<readonly T[]>,
): Promise<T[]> {
  let found: T[] = [];
  let to = end;
  let width = count;
  while (found.length < count && to > start) {
    const from = Math.max(start, to - width);
    const all = await read({ from, to, count: count + 1 });
    const some = all.filter(({ queueOffset }) => queueOffset >= from);
    // The read has hit its limit and may have missed the last messages of the range. Halve the range.
    if (some.length > count) width = Math.floor((to - from) / 2);
    else {
      found = [...some, ...found];
      to = from;
      width *= GROWTH;
    }
  }
  return found.slice(-count);
}
