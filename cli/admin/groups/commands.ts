/** The commands for consumer groups. */
import {
  argument,
  type CommandTable,
  command,
  FROM_OPERATION,
  flag,
  word,
} from '../command-table.ts';
import { showCanary } from './canary.ts';
import { describeGroup } from './description.ts';
import { showMembers } from './members.ts';
import { listGroups, showProgress } from './progress.ts';
import { showRetries } from './retries.ts';

const group = argument('<group>', 'its name');
const cluster = word(
  '-c, --cluster <cluster>',
  'on the brokers of this cluster; on all when left out',
);

const canaryCommands: CommandTable = {
  start: FROM_OPERATION,
  status: command({
    doc: 'show the rule, the members of each version, and how far each version is',
    arguments: { group },
    options: { cluster },
    isWatched: true,
    run: (it, { group: name, ...options }) => showCanary(it, name, options),
  }),
};

export const groupCommands: CommandTable = {
  list: command({
    doc: 'show the groups and how far behind they are',
    isWatched: true,
    run: listGroups,
  }),
  progress: command({
    doc: 'show how far a group is in every queue',
    arguments: { group },
    options: { topic: word('-t, --topic <topic>', 'in this topic alone') },
    isWatched: true,
    run: (it, { group: name, ...options }) => showProgress(it, name, options),
  }),
  describe: command({
    doc: 'show who is in a group, what it consumes, how far it is, and why it is behind',
    arguments: { group },
    options: { cluster },
    isWatched: true,
    run: (it, { group: name, ...options }) => describeGroup(it, name, options),
  }),
  members: command({
    doc: 'show who consumes which queues, how far behind they are, and whether a member hangs',
    arguments: { group },
    options: { cluster, stacks: flag('--stacks', 'what its threads do now, from members in Java') },
    isWatched: true,
    run: (it, { group: name, ...options }) => showMembers(it, name, options),
  }),
  retries: command({
    doc: 'show how often and when a group gets a message again that it failed to consume',
    arguments: { group },
    options: { cluster },
    run: (it, { group: name, ...options }) => showRetries(it, name, options),
  }),
  canary: {
    doc: 'try a new version of the consumers on a part of the messages',
    commands: canaryCommands,
  },
  reset: FROM_OPERATION,
  create: FROM_OPERATION,
  update: FROM_OPERATION,
};
