/** `gantry admin group create|update|delete`. */
import { type GroupConfig, newGroupConfig } from '../../../client/mod.ts';
import { deadLetterTopic, retryTopic } from '../../../protocol/mod.ts';
import { CommandError } from '../../command-error.ts';
import { type GroupOptions, type GroupPlace, placesOf, requirePlaces } from '../group-places.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { type Columns, rowsText } from '../rows.ts';

/** The wanted settings of a group. Missing ones stay unchanged; a new group gets the defaults. */
export interface GroupSettings extends GroupOptions {
  readonly consume?: boolean | undefined;
  readonly broadcast?: boolean | undefined;
  readonly order?: boolean | undefined;
  readonly retries?: number | undefined;
  readonly retryQueues?: number | undefined;
}

/** The settings of a group on one broker. */
export interface GroupRow {
  readonly group: string;
  readonly cluster: string;
  readonly brokerName: string;
  readonly consume: boolean;
  readonly broadcast: boolean;
  readonly order: boolean;
  readonly retries: number;
  readonly retryQueues: number;
}

export const groupColumns: Columns<GroupRow> = {
  BROKER: ({ brokerName }) => brokerName,
  CONSUME: ({ consume }) => yesOrNo(consume),
  BROADCAST: ({ broadcast }) => yesOrNo(broadcast),
  ORDER: ({ order }) => yesOrNo(order),
  RETRIES: ({ retries }) => String(retries),
  'RETRY QUEUES': ({ retryQueues }) => String(retryQueues),
};

export function groupRow({ master, config }: GroupPlace): GroupRow[] {
  if (config === undefined) return [];
  const { cluster, brokerName } = master;
  return [
    {
      group: config.groupName,
      cluster,
      brokerName,
      consume: config.consumeEnable,
      broadcast: config.consumeBroadcastEnable,
      order: config.consumeMessageOrderly,
      retries: config.retryMaxTimes,
      retryQueues: config.retryQueueNums,
    },
  ];
}

/** Refuses a group that a broker already has, so that no settings are changed by mistake. */
export async function createGroup(
  invocation: Invocation,
  group: string,
  settings: GroupSettings,
): Promise<void> {
  await using masters = await Masters.find(invocation, settings);
  const places = await placesOf(masters, group);
  const taken = places.filter(({ config }) => config !== undefined);
  if (taken.length > 0) {
    const names = taken.map(({ master }) => master.brokerName).join(', ');
    const advice = `change it with \`${invocation.gantry} admin group update ${group}\``;
    throw new CommandError('Failed', `Group "${group}" is there already, on ${names}: ${advice}`);
  }
  await put({ invocation, masters, settings }, places, newGroupConfig(group));
}

/** Updates the group on every master. A master without the group gets it from another one. */
export async function updateGroup(
  invocation: Invocation,
  group: string,
  settings: GroupSettings,
): Promise<void> {
  await using masters = await Masters.find(invocation, settings);
  const places = await requirePlaces(masters, group, 'change');
  const known = places.find(({ config }) => config !== undefined)?.config;
  await put({ invocation, masters, settings }, places, known ?? newGroupConfig(group));
}

interface Change {
  readonly invocation: Invocation;
  readonly masters: Masters;
  readonly settings: GroupSettings;
}

async function put(
  { invocation, masters, settings }: Change,
  places: readonly GroupPlace[],
  otherwise: GroupConfig,
): Promise<void> {
  const rows: GroupRow[] = [];
  for (const { master, config = otherwise } of places) {
    invocation.wait(`Telling ${master.brokerName} at ${master.address}`);
    const changed = withSettings(config, settings);
    await masters.direct.putGroups(master.address, [changed], {});
    rows.push(...groupRow({ master, config: changed }));
  }
  invocation.print(rowsText(invocation.form, rows, groupColumns));
}

function withSettings(config: GroupConfig, settings: GroupSettings): GroupConfig {
  return {
    ...config,
    consumeEnable: settings.consume ?? config.consumeEnable,
    consumeBroadcastEnable: settings.broadcast ?? config.consumeBroadcastEnable,
    consumeMessageOrderly: settings.order ?? config.consumeMessageOrderly,
    retryMaxTimes: settings.retries ?? config.retryMaxTimes,
    retryQueueNums: settings.retryQueues ?? config.retryQueueNums,
  };
}

export interface DeleteOptions extends GroupOptions {
  /** Also deletes the group's offsets, its retry topic and its dead-letter topic. */
  readonly clean?: boolean | undefined;
}

export async function deleteGroup(
  invocation: Invocation,
  group: string,
  { cluster, clean = false }: DeleteOptions,
): Promise<void> {
  await using masters = await Masters.find(invocation, { cluster });
  const places = await requirePlaces(masters, group, 'delete');
  const members = await masters.ask(({ address }) =>
    masters.direct.findMembers(address, group, {}),
  );
  for (const { master } of places) {
    await masters.direct.deleteGroup(master.address, group, { keepOffsets: !clean });
  }
  if (clean) {
    const topics = await masters.admin.topics();
    const own = [retryTopic(group), deadLetterTopic(group)];
    for (const topic of own) {
      if (topics.includes(topic)) await masters.admin.deleteTopic(topic, cluster);
    }
  }
  if (members.some((some) => some !== undefined)) {
    invocation.note(
      'It has members still: it comes back when they consume, where brokers allow it',
    );
  }
  const names = places.map(({ master }) => master.brokerName);
  if (invocation.form === 'json') {
    invocation.print(JSON.stringify({ group, brokers: names, clean }, undefined, 2));
    return;
  }
  const rest = clean ? 'with its offsets' : 'its offsets stay, for when it comes back';
  invocation.print(`${group} is deleted from ${names.join(', ')}; ${rest}`);
}

function yesOrNo(value: boolean): string {
  return value ? 'yes' : 'no';
}
