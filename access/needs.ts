/**
 * The permissions that a remoting request needs. They follow from its row in the table of requests:
 * its actions, for each topic and group in its header, or for the cluster if it names none. The
 * table here adds the names that are in a body, or in a stored message.
 */
import {
  assignmentRequest,
  batchAck,
  checkClientRequest,
  heartbeatData,
  lockRequest,
  requestModeSetting,
  subscriptionGroupConfig,
  subscriptionGroupList,
  topicConfigList,
} from '../protocol/bodies/mod.ts';
import {
  type Action,
  type brokerRequests,
  type Command,
  HALF_TOPIC,
  isRetryTopic,
  parseOffsetMessageId,
  popRetryTopicV1,
  type RequestRow,
} from '../protocol/mod.ts';
import type { Need } from './rules.ts';

export interface NeedContext {
  readonly clusterName: string;
  /** The topic of the message at a log offset; undefined if there is none, or no log. */
  readonly topicAt: (logOffset: number) => string | undefined;
  /** Whether pops read retry topics with names in the first format. */
  readonly popsOldRetryTopics?: () => boolean;
}

interface Names {
  readonly topics?: readonly (string | undefined)[];
  readonly groups?: readonly (string | undefined)[];
}

type FindNames = (command: Command, context: NeedContext) => Names;

const storedAt =
  (key: string): FindNames =>
  ({ fields }, { topicAt }) => ({ topics: [topicAt(Number(fields[key]))] });

const withId: FindNames = ({ fields }, { topicAt }) => ({
  topics: [topicAt(parseOffsetMessageId(fields['msgId'] ?? '').logOffset)],
});

const ofLocks: FindNames = ({ body }) => {
  const { consumerGroup, mqSet } = lockRequest.decode(body);
  return { groups: [consumerGroup], topics: mqSet.map(({ topic }) => topic) };
};

/** A request with a row here needs nothing for the cluster. */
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
  UPDATE_AND_CREATE_TOPIC_LIST: ({ body }) => ({
    topics: topicConfigList.decode(body).topicConfigList.map(({ topicName }) => topicName),
  }),
  UPDATE_AND_CREATE_SUBSCRIPTIONGROUP: ({ body }) => ({
    groups: [subscriptionGroupConfig.decode(body).groupName],
  }),
  UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST: ({ body }) => ({
    groups: subscriptionGroupList.decode(body).groupConfigList.map(({ groupName }) => groupName),
  }),
  VIEW_MESSAGE_BY_ID: storedAt('offset'),
  CONSUMER_SEND_MSG_BACK: ({ fields: { group = '', offset } }, context) => {
    const stored = context.topicAt(Number(offset));
    const mayBePopped = stored !== undefined && context.popsOldRetryTopics?.() === true;
    return { topics: [mayBePopped ? poppedTopic(stored, group) : stored] };
  },
  END_TRANSACTION: storedAt('commitLogOffset'),
  CONSUME_MESSAGE_DIRECTLY: withId,
  RESUME_CHECK_HALF_MESSAGE: withId,
  GET_CONSUME_STATS: ({ fields: { topicList = '' } }) => ({
    topics: topicList.split(';').filter((name) => name.trim() !== ''),
  }),
} satisfies Partial<Record<keyof typeof brokerRequests, FindNames>>;

/** The topic that counts, where the header may name another one. Undefined: none. */
const meantTopics: Readonly<
  Record<string, ((command: Command) => string | undefined) | undefined>
> = {
  ACK_MESSAGE: settledTopic,
  CHANGE_MESSAGE_INVISIBLETIME: settledTopic,
  // The answer to a check names the topic in which the message waits.
  END_TRANSACTION: ({ fields: { topic } }) => (topic === HALF_TOPIC ? undefined : topic),
};

/** Throws a `Failure` if the request is malformed. */
export function needsOf(
  name: string,
  row: RequestRow,
  command: Command,
  context: NeedContext,
): Need[] {
  const { actions = [] } = row;
  const needs = needsOfHeader(name, row, command);
  const more = moreNames[name]?.(command, context);
  if (more === undefined) {
    return needs.length > 0 ? needs : [{ type: 'Cluster', name: context.clusterName, actions }];
  }
  for (const group of new Set(more.groups)) {
    if (group !== undefined) needs.push({ type: 'Group', name: group, actions });
  }
  for (const topic of new Set(more.topics)) {
    if (topic !== undefined) needs.push(topicNeed(topic, actions));
  }
  return needs;
}

/** The keys of the fields from which alone the needs of a request follow; undefined if they do not. */
export function resourceKeysOf(name: string, { request }: RequestRow): string[] | undefined {
  if (moreNames[name] !== undefined) return undefined;
  if (meantTopics[name] !== undefined) return undefined;
  return request.rows.flatMap(({ key, field }) => (field.resource === undefined ? [] : key));
}

function needsOfHeader(
  name: string,
  { actions = [], request }: RequestRow,
  command: Command,
): Need[] {
  const needs: Need[] = [];
  for (const { key, field } of request.rows) {
    if (field.resource === undefined) continue;
    const meant = field.resource === 'topic' ? meantTopics[name] : undefined;
    const value = meant === undefined ? command.fields[key] : meant(command);
    if (value === undefined || (value === '' && !field.required)) continue;
    needs.push(
      field.resource === 'topic'
        ? topicNeed(value, actions)
        : { type: 'Group', name: value, actions },
    );
  }
  return needs;
}

/** A retry topic counts as its group, whose consumers may also send to it. */
export function topicNeed(topic: string, actions: readonly Action[]): Need {
  if (!isRetryTopic(topic)) return { type: 'Topic', name: topic, actions };
  const [name = ''] = topic.slice(topic.indexOf('%', 1) + 1).split('+');
  return { type: 'Group', name, actions: actions.map((one) => (one === 'pub' ? 'sub' : one)) };
}

function pairOf({ topic, consumerGroup }: { topic: string; consumerGroup: string }): Names {
  return { topics: [topic], groups: [consumerGroup] };
}

function settledTopic({ fields: { topic = '', consumerGroup = '' } }: Command): string {
  return poppedTopic(topic, consumerGroup);
}

/** A group's POP retry topic in the first format looks like the retry topic of another group. */
function poppedTopic(stored: string, group: string): string {
  const prefix = popRetryTopicV1(group, '');
  return stored.startsWith(prefix) ? stored.slice(prefix.length) : stored;
}
