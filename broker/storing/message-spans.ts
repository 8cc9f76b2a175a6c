/**
 * The spans that a broker adds to the traces of messages. Each is a child of the sender's span. No
 * message is changed. Nothing is allocated for a single message that is not sampled.
 *
 * The span of an appended record ends when the record has the durability that its sender asked for. If
 * more than `OPEN_MAX` spans are open, all of them end with an error.
 */
import type { Attributes, Span, SpanExport, TracedMessage } from '../../network/telemetry/mod.ts';
import {
  BatchCursor,
  type DecodedRecord,
  Failure,
  findAwaited,
  hasRoomForRecord,
  isDeadLetterTopic,
  isDerivedTopic,
  PROPERTY,
  PropertyList,
  type PropertyLookup,
  parseProperties,
  RECORD,
  RecordView,
  readInt,
  readLong,
  responseCodeName,
} from '../../protocol/mod.ts';
import type { Address, Clock } from '../../runtime/mod.ts';
import type { Append, Appended, QueueRead } from '../../store/mod.ts';

const OPEN_MAX = 32_768;
const ID_LENGTH_MAX = 128;

interface OpenSpan extends Omit<Span, 'endMs'> {
  readonly logOffset: number;
  readonly logEnd: number;
  /** Whether the sender waits for the disk or for replicas, not only for the write. */
  readonly waits: boolean;
  /** The time at which the span was opened, on the monotonic clock and on the wall clock. */
  readonly openedMs: number;
  readonly openedWallMs: number;
}

interface Cause {
  /** The group that failed to consume the message. Absent for a delayed message that became due. */
  readonly group?: string;
  readonly dueMs?: number;
}

interface SendHeader {
  readonly topic: string;
  readonly properties?: string | undefined;
}

interface Last {
  readonly message: TracedRecord;
  readonly logEnd: number;
  readonly heldFor: string | undefined;
}

export class MessageSpans {
  readonly #clock: Clock;
  readonly #spans: SpanExport;
  readonly #records = new TracedRecords();
  readonly #view = new RecordView();
  readonly #properties = new PropertyList();
  /** In log order. */
  #open: OpenSpan[] = [];
  /** The record that was appended last, if it is a copy and may have a span. */
  #copy: Last | undefined;

  constructor(clock: Clock, spans: SpanExport) {
    this.#clock = clock;
    this.#spans = spans;
  }

  stop(): Promise<void> {
    return this.#spans.stop();
  }

  /** Called for each appended record. A copy gets a span only if `copied` is called next. */
  appended(input: Append, output: Appended): void {
    this.#copy = undefined;
    const { traceStart, traceEnd, uniqueKey: bytes } = output;
    if (traceEnd === traceStart) {
      if (input.messages > 0) this.#appendedBatch(input, output);
      return;
    }
    const stage = input.isCopy ? 'later' : 'arrival';
    const context = this.#spans.admitBytes(bytes, traceStart, traceEnd, stage);
    if (context === undefined) return;
    const record = this.#view.read(bytes, output.recordStart);
    this.#properties.read(bytes, record.propertiesStart, record.propertiesEnd);
    this.#note(context, input, output, 0);
  }

  /** Starts the span of the copy that was appended last: a due message, a retry or a dead letter. */
  copied({ group, dueMs }: Cause): void {
    const last = this.#copy;
    if (last === undefined) return;
    const { storedMs, topic } = last.message;
    if (dueMs === undefined) {
      this.#begin(last, true, { ...purposeOf(topic), group, startMs: storedMs });
    } else if (last.heldFor === undefined) {
      const attributes = { 'gantry.release.late_ms': Math.max(0, storedMs - dueMs) };
      const startMs = Math.min(dueMs, storedMs);
      this.#begin(last, true, { operation: 'release', startMs, attributes });
    }
  }

  /** Ends the spans of records that are written, or that are safe if their senders wait for that. */
  release(writtenEnd: number, safeEnd: number): void {
    if (this.#open.length === 0) return;
    this.#endWhere(({ logEnd, waits }) => logEnd <= (waits ? safeEnd : writtenEnd));
  }

  expire(sinceMs: number): void {
    this.#endWhere(({ openedMs }) => openedMs < sinceMs, 'stored, but not safe in time');
  }

  /** Called when the log has lost records from `from` on. `reason` is set if senders were refused. */
  forgetFrom(from: number, reason?: string): void {
    this.#records.forgetFrom(from);
    if (reason !== undefined) this.#endWhere(({ logOffset }) => logOffset >= from, reason);
    else while ((this.#open.at(-1)?.logOffset ?? -1) >= from) this.#open.pop();
  }

  /** Wraps a handler of sends, so that the sends that it refuses get a span. */
  withRefusals<Request extends { readonly header: SendHeader }, Answer>(
    send: (request: Request) => Answer,
  ): (request: Request) => Answer {
    return (request) => {
      try {
        const answer = send(request);
        if (answer instanceof Promise) {
          answer.catch((error) => this.#refused(request.header, error));
        }
        return answer;
      } catch (error) {
        this.#refused(request.header, error);
        throw error;
      }
    };
  }

  #refused(header: SendHeader, error: unknown): void {
    const properties = parseProperties(header.properties ?? '');
    const context = this.#spans.admit(properties, 'arrival');
    if (context === undefined) return;
    const nowMs = this.#clock.wallMs();
    this.#spans.add({
      operation: 'store',
      message: { context, topic: header.topic, id: properties.get(PROPERTY.UNIQUE_KEY) },
      isRequest: true,
      startMs: nowMs,
      endMs: nowMs,
      error: error instanceof Failure ? responseCodeName(error.code) : 'internal error',
    });
  }

  /** Adds a span for a step of a transaction. A decision's span starts when `half` was stored. */
  transaction(
    half: DecodedRecord,
    properties: PropertyLookup,
    step: 'check' | 'commit' | 'rollback' | 'give up',
  ): void {
    const context = this.#spans.admit(properties, 'later');
    if (context === undefined) return;
    const topic = properties.get(PROPERTY.REAL_TOPIC) ?? '';
    const checks = Number(properties.get(PROPERTY.TRANSACTION_CHECK_TIMES)) || 0;
    const endMs = this.#clock.wallMs();
    this.#spans.add({
      operation: step,
      message: { context, topic, id: properties.get(PROPERTY.UNIQUE_KEY) },
      startMs: step === 'check' ? endMs : Math.min(half.storeTimestamp, endMs),
      endMs,
      attributes: { 'gantry.transaction.checks': checks },
    });
  }

  pulled({ spans, starts, lengths }: QueueRead, group: string, client: Address): void {
    if (this.#records.isEmpty) return;
    for (let span = 0; span < spans; span++) {
      const start = starts[span] as number;
      this.#deliver(start, start + (lengths[span] as number), group, client);
    }
  }

  /** Called when records are sent to a consumer. Each buffer holds consecutive records. */
  delivered(buffers: readonly Buffer[], group: string, client: Address): void {
    if (this.#records.isEmpty) return;
    for (const records of buffers) {
      for (let at = 0; hasRoomForRecord(records, at); at += readInt(records, at + RECORD.size)) {
        const logOffset = readLong(records, at + RECORD.logOffset);
        this.#deliver(logOffset, logOffset + 1, group, client);
      }
    }
  }

  /** Adds delivery spans for a range of the log. Each covers the message's time in its queue. */
  #deliver(logStart: number, logEnd: number, group: string, client: Address): void {
    for (let index = this.#records.indexFrom(logStart); ; index++) {
      const message = this.#records.findBefore(index, logEnd);
      if (message === undefined) return;
      if (!this.#spans.admitAgain()) continue;
      this.#spans.add({
        operation: 'deliver',
        message,
        group,
        startMs: message.storedMs,
        endMs: this.#clock.wallMs(),
        attributes: {
          ...placeOf(message),
          'client.address': client.host,
          'client.port': client.port,
        },
      });
    }
  }

  /** Handles a batch that is stored as one record. Its messages have their properties in its body. */
  #appendedBatch(input: Append, output: Appended): void {
    const body = input.body.subarray(input.bodyStart, input.bodyEnd);
    const item = new BatchCursor(body);
    for (let index = 0; item.next(); index++) {
      const properties = this.#properties.read(body, item.propertiesStart, item.propertiesEnd);
      const context = this.#spans.admit(properties, 'arrival');
      if (context !== undefined) this.#note(context, input, output, index);
    }
  }

  /** `#properties` must hold the properties of the message, which is at `index` in its record. */
  #note(context: TracedRecord['context'], input: Append, output: Appended, index: number): void {
    const properties = this.#properties;
    const storedIn = input.topic?.name ?? '';
    const heldFor = findAwaited(storedIn);
    const id = properties.get(PROPERTY.UNIQUE_KEY);
    const message: TracedRecord = {
      context,
      topic: (heldFor && properties.get(PROPERTY.REAL_TOPIC)) ?? storedIn,
      id: id !== undefined && id.length <= ID_LENGTH_MAX ? id : undefined,
      queueId: heldFor === undefined ? input.queueId : undefined,
      logOffset: output.logOffset,
      queueOffset: output.queueOffset + index,
      storedMs: output.storeTimestamp,
      retries: input.reconsumeTimes,
    };
    if (heldFor === undefined) this.#records.add(message);
    const last = { message, logEnd: output.logEnd, heldFor };
    if (input.isCopy) {
      this.#copy = last;
      return;
    }
    const { topic, storedMs: startMs } = message;
    const keys = this.#spans.keysOf(properties);
    this.#begin(last, output.waits, { ...purposeOf(topic), keys, startMs, isRequest: true });
  }

  #begin(
    { message, logEnd, heldFor }: Last,
    waits: boolean,
    span: Omit<Span, 'message' | 'endMs'>,
  ): void {
    const place = heldFor === undefined ? placeOf(message) : { 'gantry.held_for': heldFor };
    const count = this.#open.push({
      ...span,
      message,
      attributes: { ...span.attributes, ...place, 'gantry.retries': message.retries },
      logOffset: message.logOffset,
      logEnd,
      waits,
      openedMs: this.#clock.monotonicMs(),
      openedWallMs: message.storedMs,
    });
    if (count > OPEN_MAX) this.expire(Number.POSITIVE_INFINITY);
  }

  #endWhere(hasEnded: (span: OpenSpan) => boolean, error?: string): void {
    if (!this.#open.some(hasEnded)) return;
    const nowMs = this.#clock.monotonicMs();
    for (const span of this.#open.filter(hasEnded)) {
      this.#spans.add({ ...span, endMs: span.openedWallMs + nowMs - span.openedMs, error });
    }
    this.#open = this.#open.filter((span) => !hasEnded(span));
  }
}

function placeOf({ queueOffset, retries }: TracedRecord): Attributes {
  return { 'gantry.queue_offset': queueOffset, 'gantry.retries': retries };
}

/** Classifies a send. Clients send retries if a send-back failed, or if they consume in order. */
function purposeOf(topic: string): Pick<Span, 'operation' | 'group'> {
  if (!isDerivedTopic(topic)) return { operation: 'store' };
  const group = topic.slice(topic.indexOf('%', 1) + 1);
  return { operation: isDeadLetterTopic(topic) ? 'dead letter' : 'retry', group };
}

/** At the default span rate limit, this is enough for at least half a minute. */
const RECORDS_MAX = 32_768;

/** If a batch is stored as one record, its messages have the same log offset. */
interface TracedRecord extends TracedMessage {
  readonly logOffset: number;
  readonly queueOffset: number;
  readonly storedMs: number;
  readonly retries: number;
}

/**
 * Remembers the newest records that have spans, by log offset, so that a delivery finds their trace
 * contexts without reading their properties.
 *
 * It holds up to `RECORDS_MAX` records of about 400 bytes each; then the older half is forgotten.
 */
class TracedRecords {
  readonly #records: TracedRecord[] = [];

  get isEmpty(): boolean {
    return this.#records.length === 0;
  }

  add(record: TracedRecord): void {
    this.forgetFrom(record.logOffset + 1);
    if (this.#records.push(record) > RECORDS_MAX) this.#records.splice(0, RECORDS_MAX / 2);
  }

  /** Forgets the records from `logOffset` on, because other records will get these offsets. */
  forgetFrom(logOffset: number): void {
    this.#records.length = this.indexFrom(logOffset);
  }

  indexFrom(logOffset: number): number {
    const records = this.#records;
    let low = 0;
    let high = records.length;
    if ((records[high - 1]?.logOffset ?? -1) < logOffset) return high;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((records[middle] as TracedRecord).logOffset < logOffset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  findBefore(index: number, logEnd: number): TracedRecord | undefined {
    const record = index < this.#records.length ? this.#records[index] : undefined;
    return record !== undefined && record.logOffset < logEnd ? record : undefined;
  }
}
