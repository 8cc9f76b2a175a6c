/** The commands for delayed messages. */
import { wholeNumber } from '../arguments.ts';
import { type CommandTable, command, option, word } from '../command-table.ts';
import { countDelayed, listDelayed } from './delayed-messages.ts';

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
