/** The commands for lite topics. */
import { wholeNumber } from '../arguments.ts';
import { argument, type CommandTable, command, option, word } from '../command-table.ts';
import { showClient, showLag, showLiteTopic, showParent } from './lite-topics.ts';

const parent = argument('<topic>', 'the parent topic');
const group = argument('<group>', 'a group that consumes lite topics');

export const liteCommands: CommandTable = {
  parent: command({
    doc: 'show how many lite topics a topic has, and its groups',
    arguments: { parent },
    isWatched: true,
    run: (it, given) => showParent(it, given.parent),
  }),
  topic: command({
    doc: 'show where a lite topic is, its offsets and its subscribers',
    arguments: { parent, liteTopic: argument('<lite-topic>', 'its name') },
    isWatched: true,
    run: (it, given) => showLiteTopic(it, given.parent, given.liteTopic),
  }),
  client: command({
    doc: 'show the lite topics to which a member has subscribed',
    arguments: { group, clientId: argument('<client-id>', 'as `group describe` shows it') },
    options: {
      count: option(
        '--count <count>',
        'name so many for each broker, 20 when left out',
        wholeNumber(1, 10_000),
      ),
    },
    run: (it, { group: name, ...options }) => showClient(it, name, options),
  }),
  lag: command({
    doc: 'show the lite topics in which a group has the most unread messages, and the oldest',
    arguments: { group },
    options: {
      liteTopic: word('--lite-topic <name>', 'in this one alone'),
      count: option(
        '--count <count>',
        'so many of each kind and broker, 10 when left out',
        wholeNumber(1, 1000),
      ),
    },
    isWatched: true,
    run: (it, { group: name, ...options }) => showLag(it, name, options),
  }),
};
