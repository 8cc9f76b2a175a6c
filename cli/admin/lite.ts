/** `gantry admin lite …`. */
import * as admin from '../../admin/mod.ts';
import { showYesOrNo } from '../../admin/operations/mod.ts';
import type { LiteLagQuery } from '../../client/mod.ts';
import { MASTER_ID } from '../../protocol/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { DEFAULT_ROWS, jsonText, rowsText } from '../table.ts';
import { wholeNumber } from './arguments.ts';
import { argument, type CommandTable, command, option, word } from './command-table.ts';
import { withConnection } from './connection.ts';
import type { Invocation } from './invocation.ts';
import { showTime } from './times.ts';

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

export async function showParent(invocation: Invocation, topic: string): Promise<void> {
  const rows = await withConnection(invocation, async (it) => {
    await noteMissingMasters(invocation, it, topic);
    return it.admin.liteParent(topic);
  });
  const text = rowsText(invocation.form, rows, {
    BROKER: ({ brokerName }) => brokerName,
    'LITE TOPICS': ({ liteTopicCount }) => String(liteTopicCount),
    'EXPIRE AFTER': ({ expirationMinutes: minutes }) =>
      minutes === 0 ? 'never' : `${minutes} min`,
    GROUPS: ({ groups }) => groups.join(' ') || '-',
  });
  invocation.print(text);
}

export async function showLiteTopic(
  invocation: Invocation,
  parent: string,
  liteTopic: string,
): Promise<void> {
  const [all, lacksMaster] = await withConnection(invocation, (it) =>
    Promise.all([
      it.admin.liteTopic(parent, liteTopic),
      noteMissingMasters(invocation, it, parent),
    ]),
  );
  if (!lacksMaster && all.every(({ offsetMax }) => offsetMax === 0)) {
    invocation.note(`Lite topic "${liteTopic}" has had no message, or has expired`);
  }
  const rows = all.filter(({ isOwner, offsetMax }) => isOwner || offsetMax > 0);
  const text = rowsText(invocation.form, rows, {
    BROKER: ({ brokerName }) => brokerName,
    'GETS NEW': ({ isOwner }) => showYesOrNo(isOwner),
    MIN: ({ offsetMin }) => String(offsetMin),
    MAX: ({ offsetMax }) => String(offsetMax),
    'LAST MESSAGE': ({ lastStoreTimestamp }) => showTime(lastStoreTimestamp),
    SUBSCRIBERS: ({ subscribers }) =>
      subscribers.map(({ clientId, group }) => `${group}/${clientId}`).join(' ') || '-',
  });
  invocation.print(text);
}

export async function showClient(
  invocation: Invocation,
  group: string,
  {
    clientId,
    count = DEFAULT_ROWS,
  }: { readonly clientId: string; readonly count?: number | undefined },
): Promise<void> {
  const rows = await withConnection(invocation, async (it) => {
    const settings = await admin.readGroupSettings(it, group);
    const parentTopic = settings.find(({ liteParent }) => liteParent)?.liteParent;
    if (parentTopic === undefined) throw notLite(group);
    return it.admin.liteClient({ parentTopic, group, clientId, count });
  });
  if (rows.length === 0) {
    throw new CommandError('NotFound', `No broker knows client ${clientId} in group "${group}"`);
  }
  const text = rowsText(invocation.form, rows, {
    BROKER: ({ brokerName }) => brokerName,
    'LAST POP': ({ lastPopTimestamp }) => showTime(lastPopTimestamp),
    'LAST CONSUMED': ({ lastConsumeTimestamp }) => showTime(lastConsumeTimestamp),
    COUNT: ({ liteTopicCount }) => String(liteTopicCount),
    'LITE TOPICS': ({ liteTopics }) => liteTopics.join(' ') || '-',
  });
  invocation.print(text);
}

export async function showLag(
  invocation: Invocation,
  group: string,
  query: LiteLagQuery,
): Promise<void> {
  const lite = await withConnection(invocation, async (it) => {
    const found = await admin.readLiteLag(it, group, query);
    if (found !== undefined) await noteMissingMasters(invocation, it, found.parentTopic);
    return found;
  });
  if (lite === undefined) throw notLite(group);
  invocation.print(invocation.form === 'json' ? jsonText(lite) : liteLagText(lite));
}

export function liteLagText({ lag, liteTopics, parentTopic }: admin.GroupLiteLag): string {
  const sum = `${lag} messages wait in lite topics of ${parentTopic}`;
  if (liteTopics.length === 0) return sum;
  const rows = rowsText('table', liteTopics, {
    'LITE TOPIC': ({ liteTopic }) => liteTopic,
    BROKER: ({ brokerName }) => brokerName,
    CONSUMED: ({ consumerOffset }) => String(consumerOffset),
    LAG: (one) => String(one.lag),
    'WAITS SINCE': ({ oldestTimestamp }) => showTime(oldestTimestamp),
  });
  return `${rows}\n\n${sum}`;
}

/** Warns, and returns true, if a broker group of the parent topic has no master to ask. */
async function noteMissingMasters(
  invocation: Invocation,
  connection: admin.Connection,
  parent: string,
): Promise<boolean> {
  const route = await connection.admin.findRoute(parent);
  const masterless = route?.brokers.filter(({ addresses }) => !addresses.has(MASTER_ID)) ?? [];
  for (const { brokerName } of masterless) {
    invocation.note(`${brokerName} has no master now: its lite topics are left out`);
  }
  return masterless.length > 0;
}

function notLite(group: string): CommandError {
  const message = `No broker has a group "${group}" that consumes lite topics: see --lite-parent of \`group create\``;
  return new CommandError('NotFound', message);
}
