/** The commands for consumer groups. */
import { assignment, queueArgument, startFrom, wholeNumber } from '../arguments.ts';
import {
  argument,
  argumentOf,
  type CommandTable,
  command,
  flag,
  needed,
  option,
  word,
} from '../command-table.ts';

const QUEUES_MAX = 1024;
const RETRIES_MAX = 1_000_000;
const DAY_SECONDS = 86_400;

const group = argument('<group>', 'its name');
const cluster = word(
  '-c, --cluster <cluster>',
  'on the brokers of this cluster; on all when left out',
);

const settings = {
  cluster,
  consume: flag('--consume', 'its members get messages', 'they get none'),
  broadcast: flag(
    '--broadcast',
    'each member may get all messages',
    'members that want all messages get none',
  ),
  order: flag('--order', 'it consumes in order', 'turn --order off'),
  retries: option(
    '--retries <count>',
    'how often a message is tried again',
    wholeNumber(0, RETRIES_MAX),
  ),
  retryQueues: option('--retry-queues <count>', 'of its retry topic', wholeNumber(0, QUEUES_MAX)),
  priorityFactor: option(
    '--priority-factor <percent>',
    'how many of its pops follow the priorities',
    wholeNumber(0, 100),
  ),
  liteParent: word('--lite-parent <topic>', 'it consumes lite topics of this topic; "" for none'),
  exclusive: flag(
    '--exclusive',
    'a member that subscribes to a lite topic takes it from the others',
    'members may share a lite topic',
  ),
  wildcard: flag(
    '--wildcard',
    'its members share all lite topics, without subscribing',
    'turn --wildcard off',
  ),
  attribute: option(
    '--attribute <name=value>',
    'such as lite.sub.client.quota=5000; without a value it is removed; repeat the option for more',
    assignment,
  ),
};

const canaryCommands: CommandTable = {
  start: command({
    doc: 'give the selected messages only to the selected members; replaces the rule of a running canary',
    arguments: { group },
    options: {
      cluster,
      messages: needed(
        word(
          '--messages <expression>',
          `the canary's messages, in SQL92, such as "version = 'v2'"`,
        ),
      ),
      consumers: needed(
        word('--consumers <text>', 'a member belongs to the canary if its client id contains this'),
      ),
      timeout: option(
        '--timeout <seconds>',
        'the stable members get its messages when the canary is absent for this long; 30 when left out',
        wholeNumber(1, DAY_SECONDS),
      ),
    },
    run: async (it, { group: name, ...options }) =>
      (await import('./canary.ts')).startCanary(it, name, options),
  }),
  status: command({
    doc: 'show the rule, the members of each version, and how far each version is',
    arguments: { group },
    options: { cluster },
    isWatched: true,
    run: async (it, { group: name, ...options }) =>
      (await import('./canary.ts')).showCanary(it, name, options),
  }),
  end: command({
    doc: 'promote or abort the canary: all members share all messages again',
    arguments: { group },
    options: { cluster },
    run: async (it, { group: name, ...options }) =>
      (await import('./canary.ts')).endCanary(it, name, options),
  }),
};

export const groupCommands: CommandTable = {
  list: command({
    doc: 'show the groups and how far behind they are',
    isWatched: true,
    run: async (it) => (await import('./progress.ts')).listGroups(it),
  }),
  progress: command({
    doc: 'show how far a group is in every queue',
    arguments: { group },
    options: { topic: word('-t, --topic <topic>', 'in this topic alone') },
    isWatched: true,
    run: async (it, { group: name, ...options }) =>
      (await import('./progress.ts')).showProgress(it, name, options),
  }),
  describe: command({
    doc: 'show who is in a group, what it consumes, how far it is, and why it is behind',
    arguments: { group },
    options: { cluster },
    isWatched: true,
    run: async (it, { group: name, ...options }) =>
      (await import('./description.ts')).describeGroup(it, name, options),
  }),
  members: command({
    doc: 'show who consumes which queues, how far behind they are, and whether a member hangs',
    arguments: { group },
    options: { cluster, stacks: flag('--stacks', 'what its threads do now, from members in Java') },
    isWatched: true,
    run: async (it, { group: name, ...options }) =>
      (await import('./members.ts')).showMembers(it, name, options),
  }),
  retries: command({
    doc: 'show how often and when a group gets a message again that it failed to consume',
    arguments: { group },
    options: { cluster },
    run: async (it, { group: name, ...options }) =>
      (await import('./retries.ts')).showRetries(it, name, options),
  }),
  canary: {
    doc: 'try a new version of the consumers on a part of the messages',
    commands: canaryCommands,
  },
  reset: command({
    doc: 'reset the offsets of a group with --to or --offset; shows the changes, then asks',
    arguments: { group },
    options: {
      cluster,
      topic: needed(word('-t, --topic <topic>', 'in this topic')),
      to: option('--to <place>', 'first, last or a time, local unless it has a zone', startFrom),
      offset: {
        ...option(
          '--offset <offset>',
          'an offset that the queue has',
          wholeNumber(0, Number.MAX_SAFE_INTEGER),
        ),
        excludes: 'to',
      },
      queue: option('--queue <queue>', 'in this one alone, such as broker-a:3', queueArgument),
      dryRun: flag('--dry-run', 'only show what would change'),
    },
    asks: true,
    run: async (it, { group: name, ...options }, consent) =>
      (await import('./offset-reset.ts')).resetGroup(it, name, options, consent),
  }),
  create: command({
    doc: 'make a group before it has a consumer',
    arguments: { group },
    options: settings,
    run: async (it, { group: name, ...options }) =>
      (await import('./changes.ts')).createGroup(it, name, options),
  }),
  update: command({
    doc: 'change a group; settings that you leave out stay as they are',
    arguments: { group },
    options: settings,
    run: async (it, { group: name, ...options }) =>
      (await import('./changes.ts')).updateGroup(it, name, options),
  }),
  delete: command({
    doc: 'delete groups; their offsets stay, for when they come back',
    arguments: { groups: argumentOf<string[]>('<group...>', 'their names') },
    options: {
      cluster,
      clean: flag('--clean', 'with its offsets and the messages that it failed to consume'),
    },
    asks: true,
    run: async (it, { groups, ...options }, consent) => {
      const [what, whose] = groups.length === 1 ? ['group', 'its'] : ['groups', 'their'];
      const rest = options.clean === true ? ` with ${whose} offsets and failed messages` : '';
      await consent(`delete ${what} ${groups.join(', ')}${rest}`);
      await (await import('./changes.ts')).deleteGroup(it, groups, options);
    },
  }),
};
