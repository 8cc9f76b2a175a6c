/** `gantry admin delayed count|list`: messages that wait for their time. */
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { showText } from '../messages/message-form.ts';
import { type Columns, rowsText } from '../rows.ts';
import { showTime } from '../times.ts';
import {
  readWaiting,
  targetOf,
  type WaitingMessage,
  type WaitingQueue,
} from '../waiting-messages.ts';

const COUNT = 20;

interface QueueRow {
  readonly brokerName: string;
  /** Null for messages with a time of their own. */
  readonly level: number | null;
  /** Of the level, such as 10s. */
  readonly delay: string | null;
  readonly messages: number;
  readonly isCut: boolean;
  readonly firstDueTimestamp: number;
}

export async function countDelayed(invocation: Invocation): Promise<void> {
  const queues = await read(invocation, { count: 1 });
  const rows = queues.map(({ brokerName, count, first, isCut, level }): QueueRow => {
    const firstDueTimestamp = first[0]?.dueTimestamp ?? 0;
    return {
      brokerName,
      level: level?.number ?? null,
      delay: level?.delay ?? null,
      messages: count,
      isCut,
      firstDueTimestamp,
    };
  });
  if (rows.length === 0) invocation.note('No message waits for its time');
  const text = rowsText(invocation.form, rows, {
    BROKER: ({ brokerName }) => brokerName,
    DELAY: ({ delay }) => delay ?? 'own time',
    WAITING: ({ messages, isCut }) => `${messages}${isCut ? ' or more' : ''}`,
    'FIRST IS DUE': ({ firstDueTimestamp }) => showTime(firstDueTimestamp),
  });
  invocation.print(text);
}

interface DelayedRow {
  readonly dueTimestamp: number;
  readonly level: number | null;
  /** Of the level, such as 10s. */
  readonly delay: string | null;
  readonly topic: string;
  readonly messageId: string;
  readonly offsetMessageId: string;
  readonly brokerName: string;
  readonly bornTimestamp: number;
  readonly keys: readonly string[];
}

const columns: Columns<DelayedRow> = {
  DUE: ({ dueTimestamp }) => showTime(dueTimestamp),
  TOPIC: ({ topic }) => showText(topic),
  'MESSAGE ID': ({ messageId }) => showText(messageId),
  DELAY: ({ delay }) => delay ?? 'own time',
  BROKER: ({ brokerName }) => brokerName,
  KEYS: ({ keys }) => showText(keys.join(' ') || '-'),
};

export interface DelayedOptions {
  readonly topic?: string | undefined;
  readonly count?: number | undefined;
}

/** Prints those that are due first. */
export async function listDelayed(
  invocation: Invocation,
  { count = COUNT, topic }: DelayedOptions,
): Promise<void> {
  const queues = await read(invocation, { count, topic });
  const rows = queues
    .flatMap(({ first }) => first)
    .toSorted((left, right) => left.dueTimestamp - right.dueTimestamp)
    .slice(0, count)
    .map(rowOf);
  const of = topic === undefined ? '' : ` of ${topic}`;
  if (rows.length === 0) invocation.note(`No message${of} waits for its time`);
  invocation.print(rowsText(invocation.form, rows, columns));
  const all = queues.reduce((sum, queue) => sum + queue.count, 0);
  if (topic === undefined && all > rows.length) {
    invocation.note(`The first ${rows.length} of ${all}: --count shows more`);
  }
}

async function read(
  invocation: Invocation,
  wish: { readonly count: number; readonly topic?: string | undefined },
): Promise<WaitingQueue[]> {
  await using masters = await Masters.find(invocation, {});
  invocation.wait('Reading what waits');
  const nowMs = invocation.runtime.clock.wallMs();
  const found = await masters.ask((master) => readWaiting(masters, master, { ...wish, nowMs }));
  return found.flat();
}

function rowOf({ dueTimestamp, level, message }: WaitingMessage): DelayedRow {
  const { bornTimestamp, brokerName, keys, messageId, offsetMessageId } = message;
  const ids = { messageId, offsetMessageId, brokerName };
  return {
    dueTimestamp,
    level: level?.number ?? null,
    delay: level?.delay ?? null,
    topic: targetOf(message),
    ...ids,
    bornTimestamp,
    keys,
  };
}
