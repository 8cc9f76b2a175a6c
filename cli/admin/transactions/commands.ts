/** The commands for open transactions. */
import { wholeNumber } from '../arguments.ts';
import { argumentOf, type CommandTable, command, flag, option } from '../command-table.ts';
import {
  askProducers,
  countTransactions,
  decideTransactions,
  listTransactions,
} from './open-transactions.ts';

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
