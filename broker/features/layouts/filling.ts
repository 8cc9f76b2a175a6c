/**
 * A master fills its queues with the values of the keys that have come to them. Sends go on meanwhile.
 *
 * Invariant: a copy is stored only if its key has no message in its new queue. The check and the append
 * are one synchronous step. So a copy never follows a newer send, and a repeated pass stores nothing twice.
 *
 * A pass takes as many keys of one source as fit into a table of `maxOffsetMapSize` bytes:
 * 1. It reads the source to its end, and notes the newest offset of each key.
 * 2. It reads the source again, up to the first key that did not fit, and stores the noted messages.
 *    Before each step, it strikes out the keys that the own queues have got.
 * 3. When the copies are on disk, it notes in the journal where the next pass begins.
 */
import { Failure, PROPERTY, SYS_FLAG } from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import { NewestOffsets } from '../../../store/mod.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { copyOf, storeFitted } from '../../storing/store-message.ts';
import { versionOf } from './generations.ts';
import {
  type Cursor,
  type Keyed,
  keyedOf,
  type Leaving,
  listKeyed,
  readLeaving,
  unreadable,
} from './leaving.ts';
import type { Moves, Source } from './moves.ts';
import type { Peers } from './peers.ts';
import type { Placement } from './placement.ts';

export interface FillingParts
  extends Pick<
    Kernel,
    'admission' | 'clock' | 'config' | 'intake' | 'journal' | 'log' | 'role' | 'store'
  > {
  readonly peers: Peers;
}

const START: Cursor = { queueId: 0, offset: 0 };
/** The answer for a broker group that no longer has the topic. */
const NOTHING: Leaving = {
  records: Buffer.alloc(0),
  next: undefined,
  recordsMax: 0,
  isSwept: true,
};
/** The table has this offset for a key that needs no copy. */
const STRUCK_OUT = Infinity;
/** So many of the newest messages of a queue are read without a pause. */
const RECENT_MAX = 64;
const FLUSH_LOOK_MS = 20;
/** A copy must not feed the light queues a second time. */
const NOT_COPIED = [PROPERTY.INNER_MULTI_DISPATCH, PROPERTY.INNER_MULTI_QUEUE_OFFSET];

export class Filling {
  readonly #parts: FillingParts;
  readonly #placement: Placement;
  readonly #moves: Moves;
  readonly #version: number;
  readonly #logChanges: number;
  readonly #signal: AbortSignal;
  #hasLostValues = false;

  constructor(parts: FillingParts, placement: Placement, moves: Moves, signal: AbortSignal) {
    this.#parts = parts;
    this.#placement = placement;
    this.#moves = moves;
    this.#version = versionOf(placement.entry);
    this.#logChanges = placement.logChanges;
    this.#signal = signal;
  }

  /** Throws a `Failure` if it cannot go on now. The next `Filling` begins with the unfinished pass. */
  async run(): Promise<void> {
    const placement = this.#placement;
    const version = this.#version;
    const sources = this.#moves.listSources();
    if (this.#moves.lacksSources) this.#noteLostValues();
    const saved =
      placement.entry.filling?.version === version ? placement.entry.filling : undefined;
    const savedAt = sources.findIndex(
      ({ brokerName, leftAt }) => brokerName === saved?.brokerName && leftAt === saved.leftAt,
    );
    for (const [at, source] of sources.entries()) {
      if (at < savedAt) continue;
      let cursor: Cursor | undefined = at === savedAt ? saved : START;
      while (cursor !== undefined) {
        placement.noteFilling({ filling: { ...cursor, ...source, version } });
        cursor = await this.#pass(source, cursor);
        this.#requireUnchanged();
      }
    }
    placement.noteFilling({ filling: undefined, filled: version });
  }

  /** Returns where the next pass begins. */
  async #pass(source: Source, from: Cursor): Promise<Cursor | undefined> {
    const newest = await this.#noteNewest(source, from);
    if (newest === undefined) return undefined;
    const { queues, topic } = this.#placement;
    // The messages before `firstOffset` are those of a deleted topic.
    const checked = Array.from({ length: queues }, (_, queueId) =>
      Math.max(this.#moves.startOf(queueId), topic.stored.queue(queueId).firstOffset),
    );
    let rest: Cursor | undefined;
    for await (const leaving of this.#readSource(source, from)) {
      const messages = listKeyed(leaving);
      const unnoted = messages.find(({ key }) => newest.of(key) < 0);
      const noted = unnoted ? messages.slice(0, messages.indexOf(unnoted)) : messages;
      if (noted.length > 0) await this.#copy(noted, newest, checked);
      rest = unnoted && { queueId: unnoted.record.queueId, offset: unnoted.offset };
      if (rest !== undefined) break;
    }
    await this.#awaitFlush();
    return rest;
  }

  /** Undefined if the source has nothing. */
  async #noteNewest(source: Source, from: Cursor): Promise<NewestOffsets | undefined> {
    let newest: NewestOffsets | undefined;
    for await (const leaving of this.#readSource(source, from)) {
      for (const { key, offset } of listKeyed(leaving)) {
        newest ??= new NewestOffsets(leaving.recordsMax, this.#parts.config.maxOffsetMapSize);
        newest.note(key, offset);
      }
    }
    return newest;
  }

  async *#readSource(source: Source, from: Cursor): AsyncGenerator<Leaving> {
    for (let cursor: Cursor | undefined = from; cursor !== undefined;) {
      const leaving = await this.#ask(source, cursor);
      this.#requireUnchanged();
      if (leaving.isSwept && this.#moves.isAskedAgain(source)) this.#noteLostValues();
      yield leaving;
      cursor = leaving.next;
    }
  }

  async #ask({ brokerName, leftAt }: Source, { offset, queueId }: Cursor): Promise<Leaving> {
    const { config, peers } = this.#parts;
    const placement = this.#placement;
    const takerName = config.brokerName;
    const query = { queueId, offset, leftAt, takerName, layoutVersion: this.#version };
    if (brokerName === takerName) return await readLeaving(this.#parts, placement, query);
    const answer = await peers.readLeaving({ brokerName, topic: placement.topic.name }, query);
    if (typeof answer === 'object') return answer;
    if (answer === 'gone') return NOTHING;
    throw new Failure('ServiceNotAvailable', `${brokerName} does not give its values`);
  }

  /** `checked` has, for each own queue, the offset before which all keys are struck out. */
  async #copy(messages: readonly Keyed[], newest: NewestOffsets, checked: number[]): Promise<void> {
    const { admission, journal } = this.#parts;
    for (const queueId of checked.keys()) await this.#strikeOutOld(queueId, newest, checked);
    this.#requireUnchanged();
    admission.require();
    for (const queueId of checked.keys()) this.#strikeOutRecent(queueId, newest, checked);
    for (const message of messages) {
      if (newest.of(message.key) === message.offset) this.#store(message);
    }
    await journal.safe();
  }

  async #strikeOutOld(queueId: number, newest: NewestOffsets, checked: number[]): Promise<void> {
    const { compaction } = this.#parts.store;
    const queue = this.#placement.topic.stored.queue(queueId);
    const end = queue.maxOffset;
    let offset = checked[queueId] ?? 0;
    while (offset < end && (end - offset > RECENT_MAX || offset < compaction.filesEndOf(queue))) {
      const run = await compaction.readAll(queue, offset, end);
      this.#requireUnchanged();
      if (run === undefined) throw unreadable(queueId);
      for (const record of run.records) this.#strikeOut(keyedOf(record), newest);
      checked[queueId] = offset = run.next;
    }
  }

  /** Includes the messages that are not confirmed yet. */
  #strikeOutRecent(queueId: number, newest: NewestOffsets, checked: number[]): void {
    const { store } = this.#parts;
    const queue = this.#placement.topic.stored.queue(queueId);
    const { maxOffset, nextOffset } = queue;
    const from = checked[queueId] ?? 0;
    if (from >= nextOffset) return;
    const unconfirmed = [...store.unconfirmedOf(queue)];
    for (let offset = from; offset < nextOffset; offset++) {
      const at = offset < maxOffset ? queue.logOffsetOf(offset) : unconfirmed[offset - maxOffset];
      const record = at === undefined ? undefined : store.findRecord(at);
      if (record === undefined) throw unreadable(queueId);
      this.#strikeOut(keyedOf(record), newest);
    }
    checked[queueId] = nextOffset;
  }

  #strikeOut({ key, keyHash, offset, record: { queueId } }: Keyed, newest: NewestOffsets): void {
    const moves = this.#moves;
    if (newest.of(key) < 0 || moves.findQueueId(keyHash) !== queueId) return;
    if (moves.findLeftAt(queueId, offset, keyHash) === undefined) newest.note(key, STRUCK_OUT);
  }

  #store({ keyHash, properties, record }: Keyed): void {
    const { topic } = this.#placement;
    const queueId = this.#moves.findQueueId(keyHash);
    if (queueId === undefined) return;
    for (const name of NOT_COPIED) properties.delete(name);
    const sysFlag = record.sysFlag & ~SYS_FLAG.transactionMask;
    const copy = copyOf(record, { topic, queueId, properties: properties.bytes() }, sysFlag);
    // The original frees no room on this disk.
    const status = storeFitted(this.#parts.intake, { ...copy, originalOffset: Infinity });
    if (status === 'stored') return;
    throw new Failure('ServiceNotAvailable', `Cannot store a value: the store says ${status}`);
  }

  #noteLostValues(): void {
    if (this.#hasLostValues) return;
    this.#hasLostValues = true;
    const { clock, log } = this.#parts;
    this.#placement.noteFilling({ lostMs: Math.floor(clock.wallMs()) });
    const topic = this.#placement.topic.name;
    log.error('Lost values of a compacted topic may no longer be in their former queues', {
      topic,
    });
  }

  /** The originals may have been on disk for years. So a power cut must not take their copies. */
  async #awaitFlush(): Promise<void> {
    const { clock, store } = this.#parts;
    const { appendedEnd } = store;
    while (store.flushedEnd < appendedEnd) {
      await sleep(clock, FLUSH_LOOK_MS);
      this.#requireUnchanged();
    }
  }

  /** A log that loses its end may lose copies, and messages that have made copies needless. */
  #requireUnchanged(): void {
    const { entry, logChanges, topic } = this.#placement;
    const isSame = versionOf(entry) === this.#version && logChanges === this.#logChanges;
    if (isSame && !this.#signal.aborted && topic.placement === this.#placement) return;
    throw new Failure('ServiceNotAvailable', 'The layout or the master has changed');
  }
}
