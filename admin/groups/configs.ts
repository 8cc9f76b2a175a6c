/** The settings of consumer groups. Each master has its own copy, or may not have the group at all. */
import { type GroupConfig, isOwnGroup } from '../../client/mod.ts';
import { DEFAULT_RETRIES_MAX, groupAttribute } from '../../protocol/bodies/mod.ts';
import { Failure, requireGroupName } from '../../protocol/mod.ts';
import { findNearest } from '../../runtime/mod.ts';
import type { BrokerProcess, Masters } from '../brokers/masters.ts';

export interface GroupOnMaster {
  readonly master: BrokerProcess;
  readonly config: GroupConfig | undefined;
}

export interface GroupSettings {
  readonly group: string;
  readonly cluster: string;
  readonly brokerName: string;
  /** Whether members receive messages. */
  readonly consume: boolean;
  readonly broadcast: boolean;
  readonly order: boolean;
  /** Set if nobody has chosen `order`. The group then orders only FIFO and compacted topics. */
  readonly orderFollowsTopic?: boolean;
  readonly retries: number;
  /** Set if nobody has chosen `retries`. Ordered consumers then retry without end. */
  readonly retriesFollowOrder?: boolean;
  readonly retryQueues: number;
  /** This field and the next five are set only if the group has the attribute. See `GroupChange`. */
  readonly priorityFactor?: number;
  readonly receiveMessages?: number;
  readonly receiveBytes?: number;
  readonly liteParent?: string;
  readonly exclusive?: boolean;
  readonly wildcard?: boolean;
  readonly attributes?: Readonly<Record<string, string>>;
}

export async function readGroups(masters: Masters): Promise<Map<string, GroupOnMaster[]>> {
  const all = await masters.askAll(async (master) => {
    const configs = await masters.direct.groupConfigs(master.address);
    return configs.filter((it) => !isOwnGroup(it.groupName)).map((config) => ({ master, config }));
  });
  return Map.groupBy(all.flat(), ({ config }) => config.groupName);
}

export async function readGroup(masters: Masters, group: string): Promise<GroupOnMaster[]> {
  requireGroupName(group);
  return masters.askAll(async (master) => {
    const { config } = await masters.inspector.groups.entry(master.address, group);
    return { master, config };
  });
}

/** `action` is the verb in the failure's message: "Cannot <action> group ...". */
export async function requireGroup(
  masters: Masters,
  group: string,
  action: string,
): Promise<GroupOnMaster[]> {
  const onMasters = await readGroup(masters, group);
  if (findAnyConfig(onMasters) !== undefined) return onMasters;
  throw await groupNotFound(masters, group, action);
}

export async function groupNotFound(
  masters: Masters,
  group: string,
  action: string,
): Promise<Failure> {
  const names = [...(await readGroups(masters)).keys()].filter(
    (name) => masters.isVisible?.(name) ?? true,
  );
  const similar = findNearest(group, names.toSorted());
  const hint = similar === undefined ? '' : ` (did you mean ${similar}?)`;
  return new Failure('GroupNotFound', `Cannot ${action} group "${group}": no broker has it${hint}`);
}

export function findAnyConfig(onMasters: readonly GroupOnMaster[]): GroupConfig | undefined {
  return onMasters.find(({ config }) => config !== undefined)?.config;
}

export function settingsOf(
  { cluster, brokerName }: BrokerProcess,
  config: GroupConfig,
): GroupSettings {
  return {
    group: config.groupName,
    cluster,
    brokerName,
    consume: config.consumeEnable,
    broadcast: config.consumeBroadcastEnable,
    order: config.consumeMessageOrderly ?? false,
    ...(config.consumeMessageOrderly === undefined && { orderFollowsTopic: true }),
    ...retrySettingsOf(config),
    retryQueues: config.retryQueueNums,
    ...attributeSettingsOf(config),
  };
}

export function retrySettingsOf({
  retryMaxTimes,
}: GroupConfig): Pick<GroupSettings, 'retries' | 'retriesFollowOrder'> {
  return retryMaxTimes === undefined
    ? { retries: DEFAULT_RETRIES_MAX, retriesFollowOrder: true }
    : { retries: retryMaxTimes };
}

function attributeSettingsOf(config: GroupConfig): Partial<GroupSettings> {
  // After a change, the config still lists the removed attributes, with the prefix `-`.
  const attributes = [...config.attributes].filter(([name]) => !name.startsWith('-'));
  const liteParent = groupAttribute(config, 'lite.bind.topic');
  const receiveMessages = groupAttribute(config, 'quota.receiveMessages');
  const receiveBytes = groupAttribute(config, 'quota.receiveBytes');
  return {
    ...(receiveMessages > 0 && { receiveMessages }),
    ...(receiveBytes > 0 && { receiveBytes }),
    ...(config.attributes.has('priority.factor') && {
      priorityFactor: groupAttribute(config, 'priority.factor'),
    }),
    ...(liteParent !== undefined && {
      liteParent,
      exclusive: groupAttribute(config, 'lite.sub.model') === 'Exclusive',
      wildcard: groupAttribute(config, 'lite.sub.wildcard'),
    }),
    ...(attributes.length > 0 && { attributes: Object.fromEntries(attributes) }),
  };
}
