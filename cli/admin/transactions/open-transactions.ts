/**
 * `gantry admin transaction count|list|ask`: transactions that no producer has ended, and those that
 * brokers have given up.
 */
import type { ReceivedMessage } from '../../../client/mod.ts';
import { PROPERTY, TRANSACTION_EXPIRED_TOPIC } from '../../../protocol/mod.ts';
import { CommandError } from '../../command-error.ts';
import type { BrokerProcess } from '../broker-choice.ts';
import type { Consent } from '../command-table.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { showText } from '../messages/message-form.ts';
import { readGivenUp, readOpen } from '../open-transactions.ts';
import { type Columns, rowsText } from '../rows.ts';
import { showTime, showTimes } from '../times.ts';
import { targetOf } from '../waiting-messages.ts';

const COUNT = 20;
const GIVEN_UP_MAX = 10_000;

interface BrokerCount {
  readonly brokerName: string;
  readonly open: number;
  /** Whether there may be more. */
  readonly isCut: boolean;
  /** Null if none is open. */
  readonly oldestTimestamp: number | null;
  readonly givenUp: number;
}

export async function countTransactions(invocation: Invocation): Promise<void> {
  await using masters = await Masters.find(invocation, {});
  const rows = await masters.ask(async (master): Promise<BrokerCount> => {
    const { messages, isCut } = await readOpen(masters, master);
    const expired = masters.direct.findTopicStatus(master.address, TRANSACTION_EXPIRED_TOPIC, {});
    const givenUp = ((await expired) ?? []).reduce((sum, queue) => {
      return sum + queue.offsetMax - queue.offsetMin;
    }, 0);
    const oldestTimestamp = messages[0]?.bornTimestamp ?? null;
    const { brokerName } = master;
    return { brokerName, open: messages.length, isCut, oldestTimestamp, givenUp };
  });
  const text = rowsText(invocation.form, rows, {
    BROKER: ({ brokerName }) => brokerName,
    OPEN: ({ open, isCut }) => `${open}${isCut ? ' or more' : ''}`,
    OLDEST: ({ oldestTimestamp }) => showTime(oldestTimestamp ?? 0),
    'GIVEN UP': ({ givenUp }) => String(givenUp),
  });
  invocation.print(text);
}

interface TransactionRow {
  readonly messageId: string;
  readonly offsetMessageId: string;
  readonly brokerName: string;
  readonly topic: string;
  readonly producerGroup: string;
  readonly bornTimestamp: number;
  /** How often the broker has asked a producer. */
  readonly checks: number;
  readonly keys: readonly string[];
}

const columns: Columns<TransactionRow> = {
  BEGUN: ({ bornTimestamp }) => showTime(bornTimestamp),
  'MESSAGE ID': ({ messageId }) => showText(messageId),
  TOPIC: ({ topic }) => showText(topic),
  PRODUCER: ({ producerGroup }) => showText(producerGroup),
  ASKED: ({ checks }) => (checks === 0 ? 'never' : showTimes(checks)),
  BROKER: ({ brokerName }) => brokerName,
  KEYS: ({ keys }) => showText(keys.join(' ') || '-'),
};

export interface TransactionOptions {
  readonly givenUp?: boolean | undefined;
}

export async function listTransactions(
  invocation: Invocation,
  { count = COUNT, givenUp }: TransactionOptions & { readonly count?: number | undefined },
): Promise<void> {
  await using masters = await Masters.find(invocation, {});
  const found = await read(masters, givenUp === true);
  const rows = found.slice(0, count).map(({ message }) => rowOf(message));
  const state = givenUp === true ? 'given up' : 'open';
  if (rows.length === 0) invocation.note(`No transaction is ${state}`);
  invocation.print(rowsText(invocation.form, rows, columns));
  if (found.length > rows.length) {
    invocation.note(`The oldest ${rows.length} of ${found.length}: --count shows more`);
  }
}

function rowOf(message: ReceivedMessage): TransactionRow {
  const { bornTimestamp, brokerName, keys, messageId, offsetMessageId, properties } = message;
  return {
    messageId,
    offsetMessageId,
    brokerName,
    topic: targetOf(message),
    producerGroup: properties.get(PROPERTY.PRODUCER_GROUP) ?? '',
    bornTimestamp,
    checks: Number(properties.get(PROPERTY.TRANSACTION_CHECK_TIMES) ?? 0),
    keys,
  };
}

interface Found {
  readonly master: BrokerProcess;
  readonly message: ReceivedMessage;
}

/** The oldest first. */
async function read(masters: Masters, isGivenUp: boolean): Promise<Found[]> {
  const found = await masters.ask(async (master) => {
    const messages = isGivenUp
      ? await readGivenUp(masters, master, GIVEN_UP_MAX)
      : (await readOpen(masters, master)).messages;
    return messages.map((message) => ({ master, message }));
  });
  return found
    .flat()
    .toSorted((left, right) => left.message.bornTimestamp - right.message.bornTimestamp);
}

export interface AskOptions extends TransactionOptions {
  readonly ids: readonly string[];
  readonly all?: boolean | undefined;
}

/** Makes the brokers ask producers again how these transactions ended. */
export async function askProducers(
  invocation: Invocation,
  { all = false, givenUp = false, ids }: AskOptions,
  consent: Consent,
): Promise<void> {
  if (all === ids.length > 0) {
    throw new CommandError('Usage', 'Say which transactions: the ids of their messages, or --all');
  }
  await using masters = await Masters.find(invocation, {});
  const found = await read(masters, givenUp);
  const chosen = all ? found : ids.map((id) => requireTransaction(found, id, givenUp));
  const open = givenUp ? await withoutCommitted(invocation, masters, chosen) : chosen;
  if (open.length === 0) {
    invocation.note('There is nothing to ask for');
    return;
  }
  invocation.stopWaiting();
  const those = open.length === 1 ? 'a transaction' : `${open.length} transactions`;
  await consent(`ask producers again how ${those} ended`);
  for (const { master, message } of open) {
    const { address } = master;
    await masters.inspector.askProducerAgain(address, targetOf(message), message.offsetMessageId);
  }
  const text = rowsText(
    invocation.form,
    open.map(({ message }) => rowOf(message)),
    columns,
  );
  invocation.print(text);
  invocation.note('The brokers ask with their next check; `transaction count` shows what is left');
}

function requireTransaction(found: readonly Found[], id: string, isGivenUp: boolean): Found {
  const one = found.find(
    ({ message }) => message.messageId === id || message.offsetMessageId === id.toUpperCase(),
  );
  if (one !== undefined) return one;
  const advice = isGivenUp ? '' : '; --given-up looks among those that brokers have given up';
  const state = isGivenUp ? 'given up' : 'open';
  throw new CommandError('NotFound', `No transaction of a message ${id} is ${state}${advice}`);
}

/**
 * A transaction that was given up, asked for again and committed is still among those given up: asking
 * once more would deliver its message twice.
 */
async function withoutCommitted(
  invocation: Invocation,
  { inspector }: Masters,
  chosen: readonly Found[],
): Promise<Found[]> {
  const open: Found[] = [];
  for (const one of chosen) {
    const { message, master } = one;
    const delivered = await inspector.findCopies(master, targetOf(message), message.messageId);
    if (delivered.length === 0) open.push(one);
  }
  const committed = chosen.length - open.length;
  if (committed > 0) invocation.note(`${committed} were committed since, and are left out`);
  return open;
}
