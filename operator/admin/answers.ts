/** Converts the answers of a broker, and its stored data, into the types of the reconcilers. Pure. */
import { findTierFacts, retentionFactsOf } from '../../admin/mod.ts';
import {
  type CommittedOffset,
  type GroupConfig,
  type QueueStatus,
  type ReplicasByGroup,
  type TopicDetails,
  withAttributes,
} from '../../client/mod.ts';
import {
  type BrokerFacts,
  backupFactsOf,
  type GroupSettings,
  type PendingMessages,
  type ReplicaSet,
  type RetryPauses,
  startFactsOf,
  type TopicContents,
  type TopicSettings,
} from './facts.ts';

/** Returns undefined if the broker does not report its identity or the range of its log. */
export function brokerFactsOf(
  config: ReadonlyMap<string, string>,
  state: ReadonlyMap<string, string>,
): BrokerFacts | undefined {
  const brokerName = config.get('brokerName');
  const clusterName = config.get('brokerClusterName');
  const brokerId = numberOf(config.get('brokerId'));
  const offsetMin = numberOf(state.get('commitLogMinOffset'));
  const offsetMax = numberOf(state.get('commitLogMaxOffset'));
  if (brokerName === undefined || clusterName === undefined || brokerId === undefined) {
    return undefined;
  }
  if (offsetMin === undefined || offsetMax === undefined) return undefined;
  const diskUsed = numberOf(state.get('commitLogDiskRatio'));
  const lostMessages = numberOf(state.get('lostMessages'));
  return {
    brokerName,
    clusterName,
    brokerId,
    version: state.get('brokerVersionDesc') ?? '',
    offsetMin,
    offsetMax,
    oldestMessageMs: numberOf(state.get('earliestMessageTimeStamp')) ?? 0,
    isWritable: state.get('brokerActive') !== 'false',
    // A broker answers -1 when it does not know the value.
    diskUsed: diskUsed === undefined || diskUsed < 0 ? undefined : diskUsed,
    retention: retentionFactsOf(state),
    bootTimestamp: numberOf(state.get('bootTimestamp')) ?? 0,
    pending: pendingOf(config, state),
    ...backupFactsOf(state),
    ...startFactsOf(state),
    ...tierFactsOf(state),
    ...(lostMessages !== undefined && { lostMessages }),
  };
}

function tierFactsOf(state: ReadonlyMap<string, string>): Pick<BrokerFacts, 'tier'> {
  const tier = findTierFacts(state);
  return tier === undefined ? {} : { tier };
}

function pendingOf(
  config: ReadonlyMap<string, string>,
  state: ReadonlyMap<string, string>,
): PendingMessages {
  const delays = (config.get('messageDelayLevel') ?? '').trim().split(/\s+/);
  const delayed = new Map<string, number>();
  for (const [key, value] of state) {
    const [, level] = /^scheduleMessageOffset_(\d+)$/.exec(key) ?? [];
    if (level === undefined) continue;
    const [next = 0, end = 0] = value.split(',').map(Number);
    if (end > next) delayed.set(delays[Number(level) - 1] || `level ${level}`, end - next);
  }
  const count = (key: string): number => numberOf(state.get(key)) ?? 0;
  return {
    delayed,
    // Messages in the timer wheel or waiting to enter it, minus POP's internal records.
    timed: count('timerCongestNum') + count('timerOffsetBehind') - count('popTimerNotes'),
    popped: numberOf(state.get('popUnackedMessages')),
    transactions: numberOf(state.get('openTransactions')),
  };
}

function numberOf(text: string | undefined): number | undefined {
  if (text === undefined || text.trim() === '') return undefined;
  const value = Number(text);
  return Number.isFinite(value) ? value : undefined;
}

export function replicaSetsOf(answer: ReplicasByGroup): ReadonlyMap<string, ReplicaSet> {
  const sets = Array.from(answer, ([group, set]) => {
    const { masterBrokerId: masterId, masterEpoch, syncStateSetEpoch } = set;
    const of = (some: typeof set.inSyncReplicas, isInSync: boolean) =>
      some.map(({ brokerId: id, brokerAddress: address, alive: isAlive = false }) => {
        return { id, address, isAlive, isInSync };
      });
    const replicas = [...of(set.inSyncReplicas, true), ...of(set.notInSyncReplicas, false)];
    return [group, { masterId, masterEpoch, syncStateSetEpoch, replicas }] as const;
  });
  return new Map(sets);
}

export function topicSettingsOf({ attributes, ...rest }: TopicDetails): TopicSettings {
  return { ...rest, attributes: Object.fromEntries(attributes) };
}

export function groupSettingsOf(config: GroupConfig): GroupSettings {
  const { type, customizedRetryPolicy, exponentialRetryPolicy } = config.groupRetryPolicy;
  const retryPauses = type === 'EXPONENTIAL' ? exponentialRetryPolicy : customizedRetryPolicy;
  return {
    group: config.groupName,
    consumeEnabled: config.consumeEnable,
    consumeBroadcast: config.consumeBroadcastEnable,
    consumeOrderly: config.consumeMessageOrderly,
    retryTimesMax: config.retryMaxTimes,
    retryQueues: config.retryQueueNums,
    ...(retryPauses !== undefined && { retryPauses }),
    ...(config.attributes.size > 0 && { attributes: Object.fromEntries(config.attributes) }),
  };
}

export function withSettings(config: GroupConfig, settings: GroupSettings): GroupConfig {
  return {
    ...withAttributes(config, settings.attributes),
    groupName: settings.group,
    consumeEnable: settings.consumeEnabled,
    consumeBroadcastEnable: settings.consumeBroadcast,
    consumeMessageOrderly: settings.consumeOrderly,
    retryMaxTimes: settings.retryTimesMax,
    retryQueueNums: settings.retryQueues,
    ...(settings.retryPauses !== undefined && { groupRetryPolicy: policyOf(settings.retryPauses) }),
  };
}

function policyOf(pauses: RetryPauses): GroupConfig['groupRetryPolicy'] {
  return 'next' in pauses
    ? { type: 'CUSTOMIZED', customizedRetryPolicy: pauses, exponentialRetryPolicy: undefined }
    : { type: 'EXPONENTIAL', customizedRetryPolicy: undefined, exponentialRetryPolicy: pauses };
}

/** Consumer offsets, indexed by topic, then by queue, then by consumer group. */
export type CommittedOffsets = ReadonlyMap<
  string,
  ReadonlyMap<number, ReadonlyMap<string, number>>
>;

export function offsetsByTopic(offsets: readonly CommittedOffset[]): CommittedOffsets {
  const topics = new Map<string, Map<number, Map<string, number>>>();
  for (const { topic, queueId, group, offset } of offsets) {
    const queues = topics.get(topic) ?? new Map<number, Map<string, number>>();
    const groups = queues.get(queueId) ?? new Map<string, number>();
    topics.set(topic, queues.set(queueId, groups.set(group, offset)));
  }
  return topics;
}

interface StoredTopic {
  readonly config: TopicDetails;
  readonly kind: TopicContents['kind'];
  readonly queues: readonly QueueStatus[];
}

export function contentsOf(
  { config: { topic, attributes }, kind, queues }: StoredTopic,
  offsets: CommittedOffsets,
): TopicContents {
  const committed = offsets.get(topic);
  const times = queues.flatMap((it) => (it.offsetMax > it.offsetMin ? it.lastUpdateTimestamp : []));
  const newestMs = times.includes(0) ? 0 : times.reduce((one, other) => Math.max(one, other), 0);
  const retentionHours = Number(attributes.get('retention.hours'));
  return {
    topic,
    kind,
    ...(newestMs > 0 && { newestMs }),
    ...(retentionHours > 0 && { retentionHours }),
    ...(attributes.get('cleanup.policy') === 'COMPACTION' && { isCompacted: true }),
    ...(attributes.get('message.type') === 'LITE' && { isLiteParent: true }),
    queues: queues.map(({ queueId, offsetMin, offsetMax }) => {
      const consumerOffsets = committed?.get(queueId) ?? new Map<string, number>();
      return { queueId, offsetMin, offsetMax, consumerOffsets };
    }),
  };
}
