/** The table of all commands of `gantry admin`. */
import type { Command } from 'commander';
import { benchCommand } from './bench/commands.ts';
import { brokerCommands, clusterCommands } from './brokers/commands.ts';
import { addCommands, type CommandTable, command, word } from './command-table.ts';
import { deadLetterCommands } from './dead-letters/commands.ts';
import { delayedCommands } from './delayed/commands.ts';
import { groupCommands } from './groups/commands.ts';
import { liteCommands } from './lite/commands.ts';
import { consumeCommand, messageCommands, sendCommand } from './messages/commands.ts';
import { producerCommands } from './producers/commands.ts';
import { siteCommands } from './sites/commands.ts';
import { topicCommands } from './topics/commands.ts';
import { transactionCommands } from './transactions/commands.ts';
import { aclCommands, userCommands } from './users/commands.ts';
import { tenantCommands } from './users/tenant-commands.ts';

const doctor = command({
  doc: 'check a running cluster and list its problems, the worst first',
  options: {
    controller: word(
      '--controller <address>',
      'any of its controllers, as host:port; needed only if no broker answers',
    ),
  },
  run: async (it, options) => (await import('./doctor.ts')).doctor(it, options),
});

export const adminCommands: CommandTable = {
  doctor,
  bench: benchCommand,
  cluster: { doc: 'clusters and their brokers', commands: clusterCommands },
  broker: { doc: 'single brokers', commands: brokerCommands },
  site: { doc: 'a primary site and its standby', commands: siteCommands },
  topic: { doc: 'topics, their routes and their queues', commands: topicCommands },
  group: { doc: 'consumer groups', commands: groupCommands },
  lite: { doc: 'lite topics and their consumers', commands: liteCommands },
  producer: { doc: 'producers that are connected', commands: producerCommands },
  send: sendCommand,
  consume: consumeCommand,
  message: { doc: 'messages that are stored', commands: messageCommands },
  'dead-letter': {
    doc: 'messages that groups failed to consume too often',
    commands: deadLetterCommands,
  },
  transaction: {
    doc: 'transactions that their producers have not ended',
    commands: transactionCommands,
  },
  delayed: { doc: 'messages that wait for their time', commands: delayedCommands },
  user: {
    doc: 'users; GANTRY_ACCESS_KEY and GANTRY_SECRET_KEY sign every command',
    commands: userCommands,
  },
  acl: { doc: 'access rules of users', commands: aclCommands },
  tenant: { doc: 'teams with their own names, users and limits', commands: tenantCommands },
};

export function addAdmin(gantry: Command): void {
  const doc = 'look at a running cluster, change it, send and consume';
  addCommands(gantry, { admin: { doc, commands: adminCommands }, doctor, bench: benchCommand });
}
