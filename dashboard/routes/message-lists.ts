/** Reads pages of messages. A person who may not read bodies can neither see nor search them. */

import Type from 'typebox';
import { type Gap, readAllMessages, scanMessages } from '../../admin/mod.ts';
import {
  described,
  name,
  object,
  oneOf,
  optional,
  type Shape,
  whole,
} from '../../admin/shapes/mod.ts';
import type { ReceivedMessage } from '../../client/mod.ts';
import { requireTopicName } from '../../protocol/mod.ts';
import type { messageSummary } from '../api/answers/messages.ts';
import { ApiError } from '../api/api-error.ts';
import { previewOf } from '../bodies/body-views.ts';
import { gather, liveMasters } from '../state/masters.ts';
import type { Call } from './route.ts';

const MESSAGES = 50;
const filterText = Type.String({ maxLength: 1000 });

export const selectionFields = {
  order: optional(described(oneOf('newest', 'oldest'), 'Which come first; default newest')),
  from: optional(described(whole(0, 2 ** 48), 'Stored at this time or later')),
  to: optional(described(whole(0, 2 ** 48), 'Stored before this time')),
  brokerName: optional(name),
  queueId: optional(whole(0)),
  tag: optional(described(filterText, 'TagA || TagB')),
  text: optional(described(filterText, 'A part of the body or of a key; needs the role reader')),
  sql: optional(described(filterText, 'An SQL92 expression of properties')),
};

export const listFields = {
  ...selectionFields,
  cursor: optional(described(Type.String(), 'From the page before')),
  limit: optional(whole(1, 200)),
};

const listInput = object(listFields);

export type ListInput = Shape<typeof listInput>;
export type MessageSummary = Shape<typeof messageSummary>;

export interface MessagePage<T> {
  readonly messages: readonly T[];
  readonly cursor: string;
  readonly hasMore: boolean;
  readonly scanned: number;
  readonly refusals: readonly string[];
  readonly newestTimestamp: number;
  readonly gaps: readonly Gap[];
}

export async function readPage<T>(
  call: Call,
  topic: string,
  input: ListInput & { readonly withBodies: boolean },
  keep: (message: ReceivedMessage) => T,
): Promise<MessagePage<T>> {
  const { masters, selection, gaps } = await select(call, topic, input);
  const { order, cursor = '', limit: count = MESSAGES } = input;
  const scan = {
    ...selection,
    isForwards: order === 'oldest',
    positions: parseCursor(cursor),
    count,
    withBodies: input.withBodies,
  };
  const { positions, ...found } = await scanMessages(masters, scan, keep);
  const newestTimestamp = selection.queues.reduce(
    (max, one) => Math.max(max, one.lastUpdateTimestamp),
    0,
  );
  return { ...found, cursor: printCursor(positions), newestTimestamp, gaps };
}

/** Reads all messages for an export. Throws instead of skipping an unreadable broker or queue. */
export async function readAll(
  call: Call,
  topic: string,
  input: ListInput,
): Promise<AsyncIterable<ReceivedMessage>> {
  const { masters, selection, gaps } = await select(call, topic, input);
  const [gap] = gaps;
  if (gap !== undefined) {
    throw new ApiError('Unreachable', `Cannot export from ${gap.brokerName}: ${gap.error}`);
  }
  const first = { ...selection, isForwards: true, positions: new Map(), count: 0 };
  const [refusal] = (await scanMessages(masters, first, () => true)).refusals;
  if (refusal !== undefined) throw new ApiError('Refused', refusal);
  return readAllMessages(masters, selection);
}

async function select({ collector, connection }: Call, topic: string, input: ListInput) {
  requireTopicName(topic);
  const masters = liveMasters(connection, collector.topology);
  const { rows, gaps } = await gather(
    masters,
    async ({ address }) => (await connection.direct.findTopicStatus(address, topic)) ?? [],
  );
  const { brokerName, queueId, from: fromTimestamp, to: toTimestamp, tag, text, sql } = input;
  const isOfBroker = (one: { readonly brokerName: string }): boolean =>
    one.brokerName === (brokerName ?? one.brokerName);
  const queues = rows.filter(
    (queue) => isOfBroker(queue) && queue.queueId === (queueId ?? queue.queueId),
  );
  return {
    masters,
    selection: { queues, fromTimestamp, toTimestamp, tag, text, sql },
    gaps: gaps.filter(isOfBroker),
  };
}

/** Throws if the input searches in bodies and the person may not read bodies. */
export function mayReadBodies({ person }: Call, topic: string, { text = '' }: ListInput): boolean {
  if (person.mayUse('reader', topic, 'Get')) return true;
  if (text === '') return false;
  throw new ApiError('Forbidden', 'Cannot search in bodies: this needs the role reader');
}

export function summaryOf(message: ReceivedMessage, hasPreview: boolean): MessageSummary {
  const { topic, brokerName, queueId, queueOffset, messageId, offsetMessageId, keys } = message;
  return {
    topic,
    brokerName,
    queueId,
    queueOffset,
    messageId,
    offsetMessageId,
    keys,
    storeTimestamp: message.storeTimestamp,
    tag: message.tags ?? null,
    bodyBytes: message.body.length,
    preview: hasPreview ? previewOf(message.body) : null,
  };
}

/** Formats a cursor compactly for URLs: `broker-a=12.7.30,broker-b=…`, one offset per queue id. */
function printCursor(positions: ReadonlyMap<string, number>): string {
  const offsets = new Map<string, number[]>();
  for (const [key, offset] of positions) {
    const colon = key.lastIndexOf(':');
    const own = offsets.get(key.slice(0, colon)) ?? [];
    own[Number(key.slice(colon + 1))] = offset;
    offsets.set(key.slice(0, colon), own);
  }
  return Array.from(
    offsets,
    ([broker, own]) => `${encodeURIComponent(broker)}=${own.join('.')}`,
  ).join();
}

function parseCursor(cursor: string): Map<string, number> {
  const positions = new Map<string, number>();
  for (const [broker, offsets] of new URLSearchParams(cursor.replaceAll(',', '&'))) {
    if (!/^[\d.]+$/.test(offsets)) {
      throw new ApiError('BadRequest', 'cursor must come from the answer with the page before');
    }
    for (const [queueId, offset] of offsets.split('.').entries()) {
      if (offset !== '') positions.set(`${broker}:${queueId}`, Number(offset));
    }
  }
  return positions;
}
