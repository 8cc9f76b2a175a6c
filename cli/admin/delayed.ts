/** `gantry admin delayed …`. */
import * as admin from '../../admin/mod.ts';
import type { Columns } from '../../admin/operations/mod.ts';
import { showText } from '../../runtime/mod.ts';
import { DEFAULT_ROWS, rowsText } from '../table.ts';
import { wholeNumber } from './arguments.ts';
import { type CommandTable, command, option, word } from './command-table.ts';
import { withConnection } from './connection.ts';
import type { Invocation } from './invocation.ts';
import { showTime } from './times.ts';

const COUNT_MAX = 10_000;

const count = option('--count <count>', 'so many, 20 when left out', wholeNumber(1, COUNT_MAX));

export const delayedCommands: CommandTable = {
  count: command({
    doc: 'show how many wait on each broker, and when the first is due',
    isWatched: true,
    run: countDelayed,
  }),
  list: command({
    doc: 'show those that are due first',
    options: { topic: word('-t, --topic <topic>', 'those for this topic'), count },
    run: listDelayed,
  }),
};

const countColumns: Columns<admin.DelayedCount> = {
  BROKER: ({ brokerName }) => brokerName,
  DELAY: ({ delay }) => delay ?? 'own time',
  WAITING: ({ messages, isCut }) => `${messages}${isCut ? ' or more' : ''}`,
  'FIRST IS DUE': ({ firstDueTimestamp }) => showTime(firstDueTimestamp),
};

const messageColumns: Columns<admin.DelayedMessage> = {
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

export async function countDelayed(invocation: Invocation): Promise<void> {
  const counts = await withConnection(invocation, admin.countDelayed);
  if (counts.length === 0) invocation.note('No message waits for its time');
  invocation.print(rowsText(invocation.form, counts, countColumns));
}

export async function listDelayed(
  invocation: Invocation,
  { count = DEFAULT_ROWS, topic }: DelayedOptions,
): Promise<void> {
  const { isCut, messages, total } = await withConnection(invocation, (it) =>
    admin.listDelayed(it, { count, topic }),
  );
  const of = topic === undefined ? '' : ` of ${topic}`;
  if (isCut) invocation.note('There are too many timer messages to read: some may be missing');
  else if (messages.length === 0) invocation.note(`No message${of} waits for its time`);
  invocation.print(rowsText(invocation.form, messages, messageColumns));
  if (topic === undefined && total > messages.length) {
    invocation.note(`The first ${messages.length} of ${total}: --count shows more`);
  }
}
