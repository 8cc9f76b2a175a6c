/** The commands for topics. */
import { assignment, wholeNumber } from '../arguments.ts';
import {
  argument,
  argumentOf,
  type CommandTable,
  choice,
  command,
  flag,
  option,
  word,
} from '../command-table.ts';

const QUEUES_MAX = 1024;

const topic = argument('<topic>', 'its name');

function settings(queues: string) {
  const count = wholeNumber(1, QUEUES_MAX);
  return {
    broker: word('-b, --broker <broker>', 'on this one, by name or host:port'),
    cluster: word('-c, --cluster <cluster>', 'on all brokers of this cluster'),
    queues: option('--queues <count>', `queues on each broker, ${queues} when left out`, count),
    readQueues: option('--read-queues <count>', 'queues to read, where they differ', count),
    writeQueues: option('--write-queues <count>', 'queues to write, where they differ', count),
    perm: choice('--perm <perm>', 'what is allowed', ['r', 'w', 'rw']),
    order: flag(
      '--order',
      'mark it as ordered: a read-only broker then refuses its messages',
      'turn --order off',
    ),
    idempotent: flag(
      '--idempotent',
      'store a message once, even if its producer repeats the send',
      'turn --idempotent off',
    ),
    type: choice(
      '--type <type>',
      'of its messages; with PRIORITY each queue is one level, with LITE it is the parent of lite topics',
      ['NORMAL', 'FIFO', 'DELAY', 'TRANSACTION', 'PRIORITY', 'LITE'],
    ),
    retentionHours: option(
      '--retention-hours <hours>',
      'how long its messages are served; 0 for as long as others',
      wholeNumber(0, 999_999),
    ),
    liteExpirationMinutes: option(
      '--lite-expiration-minutes <minutes>',
      'remove a lite topic that gets no message for so long; 0 for never',
      wholeNumber(0, 43_200),
    ),
    attribute: option(
      '--attribute <name=value>',
      'such as queue.type=BatchCQ; without a value it is removed; repeat the option for more',
      assignment,
    ),
  };
}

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
  create: command({
    doc: 'make a topic',
    arguments: { topic },
    options: {
      ...settings('8'),
      compacted: flag('--compacted', 'keep the newest message of each key for ever'),
    },
    run: async (it, { topic: name, ...options }) =>
      (await import('./changes.ts')).createTopic(it, name, options),
  }),
  update: command({
    doc: 'change a topic; settings that you leave out stay as they are',
    arguments: { topic },
    options: settings('as it is'),
    run: async (it, { topic: name, ...options }) =>
      (await import('./changes.ts')).updateTopic(it, name, options),
  }),
  delete: command({
    doc: 'delete topics with their messages',
    arguments: { topics: argumentOf<string[]>('<topic...>', 'their names') },
    options: {
      cluster: word(
        '-c, --cluster <cluster>',
        'from the brokers of this cluster; from all when left out',
      ),
    },
    asks: true,
    run: async (it, { topics, ...options }, consent) => {
      const [what, whose] = topics.length === 1 ? ['topic', 'its'] : ['topics', 'their'];
      await consent(`delete ${what} ${topics.join(', ')} with all ${whose} messages`);
      await (await import('./changes.ts')).deleteTopic(it, topics, options);
    },
  }),
};
