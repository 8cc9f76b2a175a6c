/** The commands for topics. */
import { argument, argumentOf, type CommandTable, command, flag } from '../command-table.ts';

const topic = argument('<topic>', 'its name');

export const topicCommands: CommandTable = {
  list: command({
    doc: 'show the topics',
    options: { all: flag('--all', 'include those of the system') },
    run: async (it, options) => (await import('./list.ts')).listTopics(it, options),
  }),
  route: command({
    doc: 'show which brokers have a topic',
    arguments: { topic },
    run: async (it, given) => (await import('./list.ts')).showRoute(it, given.topic),
  }),
  describe: command({
    doc: 'show the type, retention and attributes of a topic on each broker',
    arguments: { topic },
    run: async (it, given) => (await import('./list.ts')).describeTopic(it, given.topic),
  }),
  status: command({
    doc: 'show what each queue holds',
    arguments: { topic },
    isWatched: true,
    run: async (it, given) => (await import('./list.ts')).showTopic(it, given.topic),
  }),
  rates: command({
    doc: 'show how much comes into topics, and how much each group takes out of them',
    arguments: { topic: argumentOf<string | undefined>('[topic]', 'its name; all when left out') },
    options: { all: flag('--all', 'also those that nobody used in the last day') },
    isWatched: true,
    run: async (it, options) => (await import('./rates.ts')).showRates(it, options),
  }),
};
