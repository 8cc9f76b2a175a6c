/** The commands for dead letters. */
import { timeArgument, wholeNumber } from '../arguments.ts';
import {
  argument,
  argumentOf,
  type CommandTable,
  command,
  flag,
  option,
  word,
} from '../command-table.ts';
import { countDeadLetters, listDeadLetters, viewDeadLetter } from './list.ts';
import { sendDeadLetters } from './resend.ts';

const COUNT_MAX = 10_000;

const group = argument('<group>', 'the group that failed to consume them');

export const deadLetterCommands: CommandTable = {
  count: command({
    doc: 'show which groups have dead letters, how many and since when',
    isWatched: true,
    run: countDeadLetters,
  }),
  list: command({
    doc: 'show the newest dead letters of a group, with why and when, and whether they were sent again',
    arguments: { group },
    options: {
      count: option('--count <count>', 'so many, 20 when left out', wholeNumber(1, COUNT_MAX)),
    },
    run: (it, { group: name, ...options }) => listDeadLetters(it, name, options),
  }),
  view: command({
    doc: 'show one dead letter with its properties and body',
    arguments: { group, id: argument('<id>', 'the id from its producer, or from its broker') },
    options: {
      save: word(
        '--save <file>',
        'save its body in this new file, byte for byte; - for standard output',
      ),
    },
    run: viewDeadLetter,
  }),
  send: command({
    doc: 'send dead letters again to their topics, each once: after an interruption the same command goes on',
    arguments: { group, ids: argumentOf<readonly string[]>('[id...]', 'these') },
    options: {
      all: flag('--all', 'all of the group'),
      topic: word('-t, --topic <topic>', 'those that came from this topic'),
      from: option('--from <time>', 'those given up at this time or later', timeArgument),
      to: option('--to <time>', 'those given up before', timeArgument),
      trustOrigin: word(
        '--trust-origin <topic>',
        'send letters that name this topic even if nothing proves that they came from it',
      ),
    },
    asks: true,
    run: (it, { group: name, ...selection }, consent) =>
      sendDeadLetters(it, name, selection, consent),
  }),
};
