/** The trace of a message: what its producer and consumers wrote about it into the trace topic. */
import {
  type ConsumedRecord,
  type ConsumeStartedRecord,
  parseTrace,
  type TraceRecord,
} from '../../client/mod.ts';
import { AdminError } from '../admin-error.ts';
import type { Connection } from '../connection.ts';
import { isTopicMissing } from '../topics/description.ts';
import { withPlainBody } from './bodies.ts';

/** Maximum number of messages that a broker returns for one key. */
const MESSAGES_MAX = 64;
/** The default `maxMessageSize`. A trace message that decompresses to a larger size is skipped. */
const BODY_BYTES_MAX = 4 * 2 ** 20;

export interface TraceQuery {
  /** The id that the producer assigned. */
  readonly id: string;
  /** Clients write to `RMQ_SYS_TRACE_TOPIC` by default. */
  readonly traceTopic: string;
}

/** One attempt of a consumer to process the message. */
export interface ConsumeStep extends ConsumeStartedRecord {
  /** Undefined if the consumer is still working, or stopped without writing a record. */
  readonly end: ConsumedRecord | undefined;
}

export type TraceStep = Exclude<TraceRecord, ConsumeStartedRecord | ConsumedRecord> | ConsumeStep;

/** Sorted by time; empty if no client has written a trace of the message. */
export async function traceMessage(
  connection: Connection,
  query: TraceQuery,
): Promise<TraceStep[]> {
  return traceSteps((await readTraceRecords(connection, query)).map(({ record }) => record));
}

export async function readTraceRecords(
  connection: Connection,
  { id, traceTopic }: TraceQuery,
): Promise<{ readonly record: TraceRecord; readonly host: string }[]> {
  connection.onProgress(`Searching ${traceTopic}`);
  const found = await connection.search
    .findByKey({ topic: traceTopic, key: id, messagesMax: MESSAGES_MAX })
    .catch((error: unknown) => {
      if (!isTopicMissing(error)) throw error;
      const message = `No broker has the topic "${traceTopic}", so no client writes traces there: a broker makes it when it starts with traceTopicEnable=true`;
      throw new AdminError('NotFound', message, { cause: error });
    });
  const records = [];
  for (const stored of found) {
    const { body, bornHost: host } = await withPlainBody(connection, stored, BODY_BYTES_MAX);
    for (const record of parseTrace(body)) {
      if (record.messageId === id) records.push({ record, host });
    }
  }
  return records;
}

export function traceSteps(records: readonly TraceRecord[]): TraceStep[] {
  const ends = new Map<string, ConsumedRecord>();
  for (const record of records) if (record.kind === 'consumed') ends.set(record.requestId, record);
  return records
    .filter((record) => record.kind !== 'consumed')
    .map((record) =>
      record.kind === 'begun' ? { ...record, end: ends.get(record.requestId) } : record,
    )
    .toSorted((left, right) => left.timestamp - right.timestamp);
}
