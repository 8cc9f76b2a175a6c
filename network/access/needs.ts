/**
 * Computes the permissions that a remoting request needs. The request's row in the table of requests
 * lists the actions. The caller needs them on each topic and group in the header, or on the cluster if
 * the header names none. `moreNames` adds the names from the body or from a stored message.
 */
import {
  assignmentRequest,
  batchAck,
  checkClientRequest,
  groupDeletions,
  heartbeatData,
  liteSubscriptions,
  lockRequest,
  requestModeSetting,
  type SubscriptionGroupConfig,
  subscriptionGroupConfig,
  subscriptionGroupList,
  topicConfigList,
  topicList,
} from '../../protocol/bodies/mod.ts';
import {
  type Action,
  type brokerRequests,
  type Command,
  feedsLightQueues,
  HALF_TOPIC,
  isLiteQueue,
  isRetryTopic,
  namedGroupOf,
  PROPERTY,
  PULL_FLAG,
  parseOffsetMessageId,
  parseProperties,
  popRetryTopicV1,
  type RequestRow,
  retryTopic,
  splitLiteQueue,
  TOOLS_GROUP,
} from '../../protocol/mod.ts';
import type { Need } from './rules.ts';

/** A retry topic's name can match several groups. Only a broker knows which of them owns the topic. */
export interface RetryOwnersPort {
  of(retries: string): readonly string[];
  mayUse(retries: string, group: string): boolean;
}

export interface NeedContext {
  readonly clusterName: string;
  /** The topic of the message at a log offset; undefined if there is none, or no log. */
  readonly topicAt: (logOffset: number) => string | undefined;
  /** Like `topicAt`, but null while the message is loading. The access check is repeated later. */
  readonly loadedTopicAt?: (logOffset: number, command: Command) => string | null | undefined;
  /** Whether pops read retry topics named `%RETRY%group_topic`. If absent, assume that they do. */
  readonly popsOldRetryTopics?: () => boolean;
  readonly retryOwners?: RetryOwnersPort;
  /** Whether the broker adds a message to the light queues that the message names. */
  readonly hasLightQueues?: boolean;
}

interface Names {
  readonly topics?: readonly (string | undefined)[];
  readonly groups?: readonly (string | undefined)[];
  /** The topic of the stored message at the offset that the request gives. */
  readonly storedTopic?: string | undefined;
  /** Parent topics that the request binds to groups. A group's users can then read these topics. */
  readonly shownTopics?: readonly (string | undefined)[];
}

type FindNames = (command: Command, context: NeedContext) => Names;

/** Limits the work for one name. No valid topic name is longer. */
const TOPIC_LENGTH_MAX = 255;

const offsetInHeader = ({ fields }: Command): number => Number(fields['offset']);

const offsetInId = ({ fields }: Command): number =>
  parseOffsetMessageId(fields['msgId'] ?? '').logOffset;

/** Finds the topic of the message at an offset. If there is no such message, calls `otherwise`. */
const loadedAt =
  (offsetOf: (command: Command) => number, otherwise?: (command: Command) => Names): FindNames =>
  (command, { loadedTopicAt, topicAt }) => {
    const storedTopic = (loadedTopicAt ?? topicAt)(offsetOf(command), command);
    if (storedTopic === null) return {};
    return storedTopic === undefined ? (otherwise?.(command) ?? {}) : { storedTopic };
  };

const ofLocks: FindNames = ({ body }) => {
  const { consumerGroup, mqSet } = lockRequest.decode(body);
  return { groups: [consumerGroup], topics: mqSet.map(({ topic }) => topic) };
};

/** Finds a request's topics and groups outside its header. These requests need no cluster right. */
const moreNames: Readonly<Record<string, FindNames | undefined>> = {
  HEART_BEAT: ({ body }) => {
    const consumers = body.length === 0 ? [] : heartbeatData.decode(body).consumerDataSet;
    return {
      groups: consumers.map(({ groupName }) => groupName),
      topics: consumers.flatMap((one) => one.subscriptionDataSet.map(({ topic }) => topic)),
    };
  },
  UNREGISTER_CLIENT: () => ({}),
  LOCK_BATCH_MQ: ofLocks,
  UNLOCK_BATCH_MQ: ofLocks,
  CHECK_CLIENT_CONFIG: ({ body }) => {
    const { group, subscriptionData } = checkClientRequest.decode(body);
    return { groups: [group], topics: [subscriptionData?.topic] };
  },
  QUERY_ASSIGNMENT: ({ body }) => pairOf(assignmentRequest.decode(body)),
  SET_MESSAGE_REQUEST_MODE: ({ body }) => pairOf(requestModeSetting.decode(body)),
  BATCH_ACK_MESSAGE: ({ body }) => {
    const { acks } = batchAck.decode(body);
    return { groups: acks.map(({ c }) => c), topics: acks.map(({ t }) => t) };
  },
  LITE_SUBSCRIPTION_CTL: ({ body }) => {
    const changes = body.length === 0 ? [] : liteSubscriptions.decode(body).subscriptionSet;
    return { groups: changes.map(({ group }) => group), topics: changes.map(({ topic }) => topic) };
  },
  UPDATE_AND_CREATE_TOPIC_LIST: ({ body }) => ({
    topics: topicConfigList.decode(body).topicConfigList.map(({ topicName }) => topicName),
  }),
  UPDATE_AND_CREATE_SUBSCRIPTIONGROUP: ({ body }) =>
    ofGroups([subscriptionGroupConfig.decode(body)]),
  UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST: ({ body }) =>
    ofGroups(subscriptionGroupList.decode(body).groupConfigList),
  DELETE_TOPIC_IN_BROKER_LIST: ({ body }) => ({ topics: topicList.decode(body).topicList }),
  DELETE_SUBSCRIPTION_GROUP_LIST: ({ body }) => ({
    groups: groupDeletions.decode(body).groupNameList,
  }),
  VIEW_MESSAGE_BY_ID: loadedAt(offsetInHeader),
  // In a compacted topic, the message may no longer be in the log. Then use the topic in the header.
  CONSUMER_SEND_MSG_BACK: loadedAt(offsetInHeader, ({ fields }) => ({
    topics: [fields['originTopic']],
  })),
  END_TRANSACTION: ({ fields }, { topicAt }) => ({
    storedTopic: topicAt(Number(fields['commitLogOffset'])),
  }),
  CONSUME_MESSAGE_DIRECTLY: loadedAt(offsetInId),
  RESUME_CHECK_HALF_MESSAGE: (command, { topicAt }) => ({
    storedTopic: topicAt(offsetInId(command)),
  }),
  GET_CONSUME_STATS: ({ fields }) => ({
    topics: (fields['topicList'] ?? '').split(';').filter((name) => name.trim() !== ''),
  }),
} satisfies Partial<Record<keyof typeof brokerRequests, FindNames>>;

const SEEING: readonly Action[] = ['sub', 'get', 'create', 'update'];

/** Throws a `Failure` if the request is malformed. */
export function needsOf(
  name: string,
  row: RequestRow,
  command: Command,
  context: NeedContext,
): Need[] {
  const { actions = [] } = row;
  const more = moreNames[name]?.(command, context);
  const groups = namesOf(inHeader(row, command, 'group'), more?.groups);
  // A producer's answer to a transaction check names `HALF_TOPIC`, which needs no right.
  const isNamed = (topic: string): boolean => name !== 'END_TRANSACTION' || topic !== HALF_TOPIC;
  const topics = namesOf(inHeader(row, command, 'topic').filter(isNamed), more?.topics);
  if ([...topics].some(feedsLightQueues)) {
    for (const queue of lightQueuesOf(name, command, context)) topics.add(queue);
  }
  if (more === undefined && groups.size + topics.size === 0) {
    return [{ type: 'Cluster', name: context.clusterName, actions, ...ofStatistic(name, command) }];
  }
  const ruledAs = (topic: string): string =>
    row.revealsNoMessages === true
      ? poppedTopic(topic, groups, () => true)
      : ownedTopic(topic, groups, context);
  return [
    ...Array.from(topics, (one) => topicNeed(ruledAs(one), actions)),
    ...indirectNeeds(more, (one) => topicNeed(ruledAs(one), actions)),
    ...Array.from(
      groups,
      (group): Need =>
        isReadOfTool(name, group, command)
          ? { type: 'Group', name: group, actions, isReadOfTool: true }
          : { type: 'Group', name: group, actions },
    ),
  ];
}

/** Whether this is a read-only request in `TOOLS_GROUP`. A pull that commits an offset is not. */
export function isReadOfTool(
  name: string,
  group: string | undefined,
  { fields }: Command,
): boolean {
  if (group !== TOOLS_GROUP) return false;
  if (name !== 'PULL_MESSAGE') return name === 'CHECK_CLIENT_CONFIG';
  const sysFlag = Number(fields['sysFlag']);
  return Number.isSafeInteger(sysFlag) && (sysFlag & PULL_FLAG.commitOffset) === 0;
}

/** The header keys that determine a request's needs; undefined if the header is not enough. */
export function resourceKeysOf(name: string, { request }: RequestRow): string[] | undefined {
  if (moreNames[name] !== undefined) return undefined;
  return request.rows.flatMap(({ key, field }) => (field.resource === undefined ? [] : key));
}

/**
 * Returns the permission that is needed to access a topic. A lite topic needs a permission on its
 * parent topic. A retry topic needs a permission on its group. For a retry topic, `sub` also allows
 * sending, because consumers send to their retry topic.
 */
export function topicNeed(topic: string, actions: readonly Action[]): Need {
  if (!isRetryTopic(topic)) {
    return { type: 'Topic', name: splitLiteQueue(topic)?.[0] ?? topic, actions };
  }
  const name = namedGroupOf(topic);
  const ofGroup = actions.map((one) => (one === 'pub' ? 'sub' : one));
  return { type: 'Group', name, actions: ofGroup, isForRetries: true };
}

/** What a tenant's user needs to read the rates of a topic or group. Rates show why a group lags. */
function ofStatistic(name: string, { fields }: Command): Pick<Need, 'ofTenants'> {
  if (name !== 'VIEW_BROKER_STATS_DATA') return {};
  const [topic = '', ...groups] = (fields['statsKey'] ?? '').split('@', 3);
  const statistic = ['TOPIC_PUT_NUMS', 'GROUP_GET_NUMS'][groups.length];
  if (statistic === undefined || statistic !== fields['statsName']) return {};
  const more = groups.map((group): Need => ({ type: 'Group', name: group, actions: ['get'] }));
  return { ofTenants: [topicNeed(topic, ['get']), ...more] };
}

function indirectNeeds(names: Names | undefined, needOf: (topic: string) => Need): Need[] {
  const { shownTopics, storedTopic } = names ?? {};
  const needs = Array.from(namesOf([], shownTopics), (one) => topicNeed(one, SEEING));
  if (storedTopic !== undefined) needs.push({ ...needOf(storedTopic), isUnnamed: true });
  return needs;
}

function inHeader({ request }: RequestRow, { fields }: Command, resource: string): string[] {
  return request.rows.flatMap(({ key, field }) => {
    const value = field.resource === resource ? fields[key] : undefined;
    return value === undefined || (value === '' && !field.required) ? [] : value;
  });
}

/** The light queues that a sent message names, except lite topics, which use their parent's rules. */
function lightQueuesOf(name: string, { fields }: Command, context: NeedContext): string[] {
  if (context.hasLightQueues !== true || !name.startsWith('SEND_')) return [];
  // The short form of the header calls the properties `i`.
  return [fields['properties'] ?? '', fields['i'] ?? '']
    .filter((text) => text.includes(PROPERTY.INNER_MULTI_DISPATCH))
    .flatMap((text) => parseProperties(text).get(PROPERTY.INNER_MULTI_DISPATCH)?.split(',') ?? [])
    .filter((queue) => !isLiteQueue(queue));
}

function namesOf(first: readonly string[], more: Names['topics'] = []): Set<string> {
  return new Set([...first, ...more.filter((one) => one !== undefined)]);
}

function ofGroups(configs: readonly SubscriptionGroupConfig[]): Names {
  return {
    groups: configs.map(({ groupName }) => groupName),
    shownTopics: configs.flatMap(({ attributes }) => [
      attributes.get('lite.bind.topic'),
      attributes.get('+lite.bind.topic'),
    ]),
  };
}

function pairOf({ topic, consumerGroup }: { topic: string; consumerGroup: string }): Names {
  return { topics: [topic], groups: [consumerGroup] };
}

/** Returns the topic whose access rules apply. For a retry topic, this depends on the owning group. */
function ownedTopic(topic: string, groups: ReadonlySet<string>, context: NeedContext): string {
  if (!isRetryTopic(topic)) return topic;
  const { popsOldRetryTopics, retryOwners } = context;
  const mayUse = (group: string): boolean =>
    popsOldRetryTopics?.() !== false && retryOwners?.mayUse(topic, group) !== false;
  const popped = poppedTopic(topic, groups, mayUse);
  if (popped !== topic) return popped;
  const ofOwners = retryOwners?.of(topic).map(retryTopic) ?? [];
  return ofOwners.includes(topic) ? topic : (ofOwners[0] ?? topic);
}

/**
 * Returns the original topic of a POP retry topic, if the request names the group that owns it. The
 * first name format, `%RETRY%group_topic`, is ambiguous: `%RETRY%a_b` may belong to group `a` and topic
 * `b`, or to group `a_b`. If the request names group `a`, the result is `b`.
 */
function poppedTopic(
  topic: string,
  groups: ReadonlySet<string>,
  mayUse: (group: string) => boolean,
): string {
  if (!isRetryTopic(topic)) return topic;
  const rest = topic.slice(topic.indexOf('%', 1) + 1, TOPIC_LENGTH_MAX);
  // A name with a plus has the second format, `%RETRY%group+topic`, which is not ambiguous.
  if (groups.has(rest) || rest.includes('+')) return topic;
  for (let end = rest.indexOf('_'); end > 0; end = rest.indexOf('_', end + 1)) {
    const group = rest.slice(0, end);
    if (groups.has(group) && mayUse(group)) return topic.slice(popRetryTopicV1(group, '').length);
  }
  return topic;
}
