/** `gantry admin transaction …`. */
import * as admin from '../../admin/mod.ts';
import type { Columns } from '../../admin/operations/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { showText } from '../../runtime/mod.ts';
import { DEFAULT_ROWS, rowsText } from '../table.ts';
import { wholeNumber } from './arguments.ts';
import {
  argumentOf,
  type CommandTable,
  type Consent,
  command,
  flag,
  option,
} from './command-table.ts';
import { withConnection } from './connection.ts';
import type { Invocation } from './invocation.ts';
import { showTime, showTimes } from './times.ts';

const COUNT_MAX = 10_000;

const count = option('--count <count>', 'so many, 20 when left out', wholeNumber(1, COUNT_MAX));
const givenUp = flag('--given-up', 'those that brokers have given up, as no producer decided');

const selection = {
  arguments: { ids: argumentOf<readonly string[]>('[id...]', 'of their messages') },
  options: { all: flag('--all', 'for all that are open'), givenUp },
  asks: true,
} as const;

const deciding = (decision: 'commit' | 'rollback', doc: string) =>
  command({
    doc,
    ...selection,
    run: (it, options, consent) => decideTransactions(it, { ...options, decision }, consent),
  });

export const transactionCommands: CommandTable = {
  count: command({
    doc: 'show how many are open on each broker, and since when',
    isWatched: true,
    run: countTransactions,
  }),
  list: command({
    doc: 'show open transactions, the oldest first',
    options: { givenUp, count },
    run: listTransactions,
  }),
  ask: command({
    doc: 'make brokers ask the producers again how transactions ended',
    ...selection,
    run: askProducers,
  }),
  commit: deciding('commit', 'deliver messages whose producer does not decide'),
  rollback: deciding('rollback', 'discard messages whose producer does not decide'),
};

const countColumns: Columns<admin.TransactionCount> = {
  BROKER: ({ brokerName }) => brokerName,
  OPEN: ({ open, isCut }) => `${open}${isCut ? ' or more' : ''}`,
  OLDEST: ({ oldestTimestamp }) => showTime(oldestTimestamp ?? 0),
  'GIVEN UP': ({ givenUp }) => String(givenUp),
};

const messageColumns: Columns<admin.HalfMessage> = {
  BEGUN: ({ bornTimestamp }) => showTime(bornTimestamp),
  'MESSAGE ID': ({ messageId }) => showText(messageId),
  TOPIC: ({ topic }) => showText(topic),
  PRODUCER: ({ producerGroup }) => showText(producerGroup),
  ASKED: ({ checks }) => (checks === 0 ? 'never' : showTimes(checks)),
  BROKER: ({ brokerName }) => brokerName,
  KEYS: ({ keys }) => showText(keys.join(' ') || '-'),
};

export interface ListOptions {
  readonly givenUp?: boolean | undefined;
  readonly count?: number | undefined;
}

export interface AskOptions {
  readonly ids: readonly string[];
  readonly all?: boolean | undefined;
  readonly givenUp?: boolean | undefined;
}

interface Change {
  readonly consent: (subject: string) => ReturnType<Consent>;
  readonly apply: typeof admin.applyTransactionCheck;
  readonly note: string;
}

const DECISIONS = {
  commit: { verb: 'commit', note: 'Committed: consumers get these messages' },
  rollback: { verb: 'roll back', note: 'Rolled back: consumers never get these messages' },
};

export async function countTransactions(invocation: Invocation): Promise<void> {
  const counts = await withConnection(invocation, admin.countTransactions);
  invocation.print(rowsText(invocation.form, counts, countColumns));
}

export async function listTransactions(
  invocation: Invocation,
  { count = DEFAULT_ROWS, givenUp = false }: ListOptions,
): Promise<void> {
  const state = givenUp ? 'given up' : 'open';
  const { isCut, messages: all } = await withConnection(invocation, (it) =>
    admin.listTransactions(it, state),
  );
  const rows = all.slice(0, count);
  if (isCut) invocation.note('Too many transactions to read them all: some may be missing');
  else if (rows.length === 0) invocation.note(`No transaction is ${state}`);
  invocation.print(rowsText(invocation.form, rows, messageColumns));
  if (all.length > rows.length) {
    invocation.note(`The oldest ${rows.length} of ${all.length}: --count shows more`);
  }
}

export async function askProducers(
  invocation: Invocation,
  options: AskOptions,
  consent: Consent,
): Promise<void> {
  await changeTransactions(invocation, options, {
    consent: (subject) => consent(`ask producers again how ${subject} ended`),
    apply: admin.applyTransactionCheck,
    note: 'The brokers ask with their next check; `transaction count` shows what is left',
  });
}

export async function decideTransactions(
  invocation: Invocation,
  options: AskOptions & { readonly decision: keyof typeof DECISIONS },
  consent: Consent,
): Promise<void> {
  const { decision } = options;
  const { note, verb } = DECISIONS[decision];
  await changeTransactions(invocation, options, {
    consent: (subject) => consent(`${verb} ${subject}, which cannot be undone`),
    apply: (connection, preview) => admin.applyTransactionDecision(connection, preview, decision),
    note,
  });
}

async function changeTransactions(
  invocation: Invocation,
  { all = false, givenUp = false, ids }: AskOptions,
  { apply, consent, note }: Change,
): Promise<void> {
  if (all === ids.length > 0) {
    throw new CommandError('Usage', 'Say which transactions: the ids of their messages, or --all');
  }
  const check = { state: givenUp ? 'given up' : 'open', ids: all ? 'all' : ids } as const;
  await withConnection(invocation, async (connection) => {
    const preview = await admin.previewTransactionCheck(connection, check);
    const { committed, messages } = preview;
    if (committed > 0) invocation.note(`${committed} were committed since, and are left out`);
    if (messages.length === 0) {
      invocation.note('There is no such transaction');
      return;
    }
    invocation.stopWaiting();
    const subject = messages.length === 1 ? 'a transaction' : `${messages.length} transactions`;
    await consent(subject);
    await apply(connection, preview);
    invocation.print(rowsText(invocation.form, messages, messageColumns));
    invocation.note(note);
  });
}
