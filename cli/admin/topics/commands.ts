/** The commands for topics. */
import { argument, argumentOf, type CommandTable, command, flag } from '../command-table.ts';
import { describeTopic, listTopics, showRoute, showTopic } from './list.ts';
import { showRates } from './rates.ts';

const topic = argument('<topic>', 'its name');

export const topicCommands: CommandTable = {
  list: command({
    doc: 'show the topics',
    options: { all: flag('--all', 'include those of the system') },
    run: listTopics,
  }),
  route: command({
    doc: 'show which brokers have a topic',
    arguments: { topic },
    run: (it, given) => showRoute(it, given.topic),
  }),
  describe: command({
    doc: 'show the type, retention and attributes of a topic on each broker',
    arguments: { topic },
    run: (it, given) => describeTopic(it, given.topic),
  }),
  status: command({
    doc: 'show what each queue holds',
    arguments: { topic },
    isWatched: true,
    run: (it, given) => showTopic(it, given.topic),
  }),
  rates: command({
    doc: 'show how much comes into topics, and how much each group takes out of them',
    arguments: { topic: argumentOf<string | undefined>('[topic]', 'its name; all when left out') },
    options: { all: flag('--all', 'also those that nobody used in the last day') },
    isWatched: true,
    run: showRates,
  }),
};
