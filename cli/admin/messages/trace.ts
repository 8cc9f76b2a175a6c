/**
 * `gantry admin message trace`: one message's way through its producer and consumers, as they wrote
 * it into the trace topic.
 */
import {
  type BegunRecord,
  type ConsumedRecord,
  MessageSearch,
  parseTrace,
  type TraceRecord,
} from '../../../client/mod.ts';
import { TRACE_TOPIC } from '../../../protocol/mod.ts';
import { CommandError } from '../../command-error.ts';
import { isTopicMissing } from '../error-advice.ts';
import type { Invocation } from '../invocation.ts';
import { type Columns, rowsText } from '../rows.ts';
import { showTime } from '../times.ts';
import { showText } from './message-form.ts';

/** The most that a broker returns for one key. */
const MESSAGES_MAX = 64;

interface Step {
  readonly timestamp: number;
  readonly client: 'producer' | 'consumer';
  readonly group: string;
  readonly event: string;
  /** Null where nothing was measured. */
  readonly costMs: number | null;
}

const columns: Columns<Step> = {
  WHEN: ({ timestamp }) => showTime(timestamp),
  WHO: ({ client, group }) => showText(`${client} ${group}`),
  WHAT: ({ event }) => showText(event),
  TOOK: ({ costMs }) => (costMs === null ? '-' : `${costMs} ms`),
};

export async function traceMessage(
  invocation: Invocation,
  id: string,
  { traceTopic = TRACE_TOPIC }: { readonly traceTopic?: string | undefined },
): Promise<void> {
  const { runtime, nameServers, form } = invocation;
  invocation.wait(`Searching ${traceTopic}`);
  await using search = MessageSearch.start(runtime, { nameServers });
  const found = await search
    .findByKey({ topic: traceTopic, key: id, messagesMax: MESSAGES_MAX })
    .catch((error: unknown) => {
      if (!isTopicMissing(error)) throw error;
      const message = `No broker has the topic "${traceTopic}", so no client writes traces there: a broker makes it when it starts with traceTopicEnable=true`;
      throw new CommandError('NotFound', message, { cause: error });
    });
  const records = found.flatMap(({ body }) => parseTrace(body));
  const steps = stepsOf(records.filter(({ messageId }) => messageId === id));
  if (steps.length === 0) {
    const message = `Topic "${traceTopic}" has no trace of message ${id}: clients write one only if they are told to, up to 5 s later, and by the id that the producer made`;
    throw new CommandError('NotFound', message);
  }
  invocation.print(rowsText(form, steps, columns));
}

/** In the order in which they happened. */
export function stepsOf(records: readonly TraceRecord[]): Step[] {
  const ends = new Map<string, ConsumedRecord>();
  for (const record of records) if (record.kind === 'consumed') ends.set(record.requestId, record);
  return records
    .flatMap((record) => (record.kind === 'consumed' ? [] : [stepOf(record, ends)]))
    .toSorted((left, right) => left.timestamp - right.timestamp);
}

function stepOf(
  record: Exclude<TraceRecord, ConsumedRecord>,
  ends: ReadonlyMap<string, ConsumedRecord>,
): Step {
  const { timestamp, group } = record;
  if (record.kind === 'begun') return consumption(record, ends.get(record.requestId));
  const step = { timestamp, client: 'producer', group, costMs: null } as const;
  switch (record.kind) {
    case 'sent': {
      const { costMs, isSuccess, storeHost, topic } = record;
      const event = isSuccess
        ? `sent it to ${topic} at ${storeHost}`
        : `could not send it to ${topic}`;
      return { ...step, event, costMs };
    }
    case 'ended': {
      const why = record.isAnswer ? ', when the broker asked' : '';
      return { ...step, event: `ended its transaction: ${record.state}${why}` };
    }
    case 'recalled':
      return { ...step, event: record.isSuccess ? 'took it back' : 'could not take it back' };
  }
}

function consumption(
  { group, retries, timestamp }: BegunRecord,
  end: ConsumedRecord | undefined,
): Step {
  const place = retries === 0 ? '' : `, retry ${retries}`;
  const step = { timestamp, client: 'consumer', group } as const;
  if (end === undefined) {
    return {
      ...step,
      event: `began${place}; it is still at work, or ended without a word`,
      costMs: null,
    };
  }
  const event = end.isSuccess ? `consumed it${place}` : `failed${place}: ${end.outcome}`;
  return { ...step, event, costMs: end.costMs };
}
