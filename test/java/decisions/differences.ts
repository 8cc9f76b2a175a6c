/**
 * Why RocketMQ 5.3.3 and Gantry may decide differently. To tell whether the order of rules is the
 * reason, this file works out both orders again, without any code of the product.
 */
import { BlockList } from 'node:net';
import type { PolicyEntry, StoredUser } from '../../../protocol/bodies/mod.ts';
import { type Case, requests } from './cases.ts';
import type { Decision } from './decide.ts';

export interface Compared extends Case {
  readonly account: StoredUser | undefined;
  readonly java: Decision;
  readonly gantry: Decision;
}

type Order = (one: PolicyEntry, other: PolicyEntry) => number;

/** RocketMQ lets every user make these requests. */
export const UNCHECKED: readonly string[] = `
  BATCH_ACK_MESSAGE CHECK_CLIENT_CONFIG CLEAN_EXPIRED_CONSUMEQUEUE CLEAN_UNUSED_TOPIC
  DELETE_EXPIRED_COMMITLOG GET_ALL_CONSUMER_OFFSET GET_ALL_DELAY_OFFSET GET_ALL_MESSAGE_REQUEST_MODE
  GET_ALL_SUBSCRIPTIONGROUP_CONFIG GET_ALL_TOPIC_CONFIG GET_BROKER_CONFIG GET_BROKER_EPOCH_CACHE
  GET_BROKER_HA_STATUS GET_BROKER_RUNTIME_INFO GET_COLD_DATA_FLOW_CTR_INFO
  GET_SYSTEM_TOPIC_LIST_FROM_BROKER GET_TIMER_CHECK_POINT GET_TIMER_METRICS LITE_PULL_MESSAGE
  POP_ROLLBACK QUERY_ASSIGNMENT REMOVE_COLD_DATA_FLOW_CTR_CONFIG SEND_REPLY_MESSAGE
  SEND_REPLY_MESSAGE_V2 SET_COMMITLOG_READ_MODE SET_MESSAGE_REQUEST_MODE
  UPDATE_AND_CREATE_STATIC_TOPIC UPDATE_AND_CREATE_SUBSCRIPTIONGROUP
  UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST UPDATE_AND_CREATE_TOPIC_LIST UPDATE_BROKER_CONFIG
  UPDATE_COLD_DATA_FLOW_CTR_CONFIG`
  .trim()
  .split(/\s+/);
const OF_CONSUMERS =
  /^(?:GET_(?:MAX|MIN)_OFFSET|SEARCH_OFFSET_BY_TIMESTAMP|GET_EARLIEST_MSG_STORETIME|VIEW_MESSAGE_BY_ID)$/;
const SENDS = /^SEND_(?:MESSAGE|MESSAGE_V2|BATCH_MESSAGE)$/;
const WITH_OWN_GROUP =
  /^(?:PULL_MESSAGE|HEART_BEAT|(?:QUERY|UPDATE)_CONSUMER_OFFSET|(?:UN)?LOCK_BATCH_MQ)$/;
const RETRY = '%RETRY%';

/** The first row that applies explains a difference. */
const differences: Readonly<Record<string, (it: Compared) => boolean>> = {
  'RocketMQ does not check this request': ({ request, java }) =>
    java.verdict === 'allowed' && UNCHECKED.includes(request),

  'an internal topic needs a rule with its whole name here': ({ gantry }) =>
    gantry.resource === 'Topic:SCHEDULE_TOPIC_XXXX',

  'Deny wins a tie here, and Allow in RocketMQ': (it) =>
    followsOrders(it, actionsOf(it)) &&
    it.java.verdict === 'allowed' &&
    findDeciding(it, actionsOf(it), asDocumented)?.resource ===
      findDeciding(it, actionsOf(it), asInJava)?.resource,

  'RocketMQ 5.3.3 does not try the most exact rule first': (it) => followsOrders(it, actionsOf(it)),

  'consumers make this request, so Sub counts here as well as Get': (it) =>
    OF_CONSUMERS.test(it.request) && followsOrders(it, ['get']),

  'for a send to a retry topic, RocketMQ checks the group that the sender claims': (it) =>
    SENDS.test(it.request) &&
    it.topic.startsWith(RETRY) &&
    (it.java.verdict === 'allowed'
      ? isDeniedRetryTopic(it)
      : it.java.resource === `Group:${it.fields['producerGroup'] ?? it.fields['a']}`),

  'RocketMQ lets a group use the retry topic of another': (it) =>
    WITH_OWN_GROUP.test(it.request) && it.topic !== RETRY + it.group && isDeniedRetryTopic(it),

  'in these requests, RocketMQ does not count a retry topic as its group': (it) =>
    /^(?:QUERY_MESSAGE|END_TRANSACTION|RECALL_MESSAGE)$/.test(it.request) &&
    (it.java.resource?.startsWith(`Topic:${RETRY}`) ?? isDeniedRetryTopic(it)),
};

/** Undefined if nothing explains the difference. Signing in may never differ. */
export function findReason(it: Compared): string | undefined {
  if ([it.java.verdict, it.gantry.verdict].includes('not signed in')) return undefined;
  return Object.keys(differences).find((reason) => differences[reason]?.(it));
}

function isDeniedRetryTopic({ topic, gantry }: Compared): boolean {
  return topic.startsWith(RETRY) && gantry.resource === `Group:${topic.slice(RETRY.length)}`;
}

function actionsOf({ request, topic }: Compared): readonly string[] {
  const actions = requests.find(([name]) => name === request)?.[1].actions ?? [];
  return topic.startsWith(RETRY) ? actions.map((one) => one.replace('pub', 'sub')) : actions;
}

/** Whether each side has decided about the refused resource as its order says. */
function followsOrders(it: Compared, javaActions: readonly string[]): boolean {
  const verdictOf = (actions: readonly string[], order: Order) =>
    findDeciding(it, actions, order)?.decision === 'Allow' ? 'allowed' : 'denied';
  return (
    verdictOf(javaActions, asInJava) === it.java.verdict &&
    verdictOf(actionsOf(it), asDocumented) === it.gantry.verdict
  );
}

/** Custom policies come first in the generated users. */
function findDeciding(
  { account, java, gantry, source }: Compared,
  actions: readonly string[],
  order: Order,
): PolicyEntry | undefined {
  const refused = java.resource ?? gantry.resource ?? '';
  const matches = ({ resource, actions: own, sourceIps = [] }: PolicyEntry): boolean =>
    (resource.endsWith('*') ? refused.startsWith(resource.slice(0, -1)) : refused === resource) &&
    own.some((one) => one === 'All' || actions.includes(one.toLowerCase())) &&
    (sourceIps.length === 0 || sourceIps.some((range) => isIn(source, range)));
  return account?.policies.flatMap(({ entries }) => entries.filter(matches).toSorted(order))[0];
}

function isIn(address: string, range: string): boolean {
  const [start = '', bits = '32'] = range.split('/');
  const list = new BlockList();
  list.addSubnet(start, Number(bits));
  return list.check(address);
}

function kindOf({ resource }: PolicyEntry): 'everything' | 'type' | 'prefix' | 'name' {
  if (resource === '*') return 'everything';
  if (resource.endsWith(':*')) return 'type';
  return resource.endsWith('*') ? 'prefix' : 'name';
}

function asDocumented(one: PolicyEntry, other: PolicyEntry): number {
  const exactness = (entry: PolicyEntry) =>
    kindOf(entry) === 'name' ? 1000 : entry.resource.length;
  return exactness(other) - exactness(one) || other.decision.localeCompare(one.decision);
}

/**
 * Shorter prefixes come first. Between a name and a prefix, whichever is asked about comes first,
 * so the result depends on the stored order. Node sorts short lists in the same steps as Java.
 */
function asInJava(one: PolicyEntry, other: PolicyEntry): number {
  const [kind, otherKind] = [kindOf(one), kindOf(other)];
  const byDecision = one.decision === 'Deny' ? 1 : -Number(other.decision === 'Deny');
  if (kind === otherKind) return one.resource.length - other.resource.length || byDecision;
  if (kind === 'everything') return 1;
  return kind === 'type' && otherKind !== 'everything' ? byDecision : -1;
}
