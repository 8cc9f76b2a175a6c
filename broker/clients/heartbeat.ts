/** Converts the consumers of a heartbeat to the types of this broker. */
import {
  type ConsumerData,
  consumerData,
  type SubscriptionData,
} from '../../protocol/bodies/mod.ts';
import { Failure } from '../../protocol/mod.ts';
import type { Joining } from './consumers.ts';
import {
  isTagType,
  propertySubscription,
  type Subscription,
  tagSubscription,
} from './subscription.ts';

type Properties = ReadonlyMap<string, string>;

/** A tag takes three bytes in an expression, but about a hundred in memory. */
const TAGS_MAX = 100_000;

/** Call this before the expressions are split into tags. */
export function requireFewTags(
  consumers: readonly Pick<ConsumerData, 'subscriptionDataSet'>[],
): void {
  let count = 0;
  for (const { subString } of consumers.flatMap((one) => one.subscriptionDataSet)) {
    for (let at = subString.indexOf('||'); at >= 0; at = subString.indexOf('||', at + 2)) count++;
  }
  if (count < TAGS_MAX) return;
  throw new Failure(
    'MalformedRequest',
    `Cannot take the subscriptions: they have more than ${TAGS_MAX} tags`,
  );
}

/** `isBrief`: the heartbeat omits the subscriptions because they have not changed. */
export function joiningOf(consumer: ConsumerData, isBrief: boolean): Joining {
  const { groupName, consumeType, messageModel, consumeFromWhere } = consumer;
  return {
    group: groupName,
    consumeType,
    messageModel,
    consumeFromWhere,
    subscriptions: isBrief ? undefined : subscriptionsOf(consumer.subscriptionDataSet),
  };
}

/** Reads the properties of a Java consumer's running info. Throws a `Failure` if they are wrong. */
export function joiningOfProperties(groupName: string, properties: Properties): Joining {
  const stated = {
    groupName,
    consumeType: properties.get('PROP_CONSUME_TYPE'),
    messageModel: properties.get('messageModel'),
    consumeFromWhere: properties.get('consumeFromWhere'),
  };
  return joiningOf(consumerData.decode(Buffer.from(JSON.stringify(stated))), true);
}

/** The id that a Java client derives from these settings. Undefined if the settings are missing. */
export function findClientId(properties: Properties): string | undefined {
  const host = properties.get('clientIP');
  const instance = properties.get('instanceName');
  if (host === undefined || instance === undefined) return undefined;
  const unit = properties.get('unitName') ?? '';
  const kind = properties.get('enableStreamRequestType') === 'true' ? '@STREAM' : '';
  return `${host}@${instance}${unit.trim() === '' ? '' : `@${unit}`}${kind}`;
}

export function subscriptionsOf(all: readonly SubscriptionData[]): Subscription[] {
  requireFewTags([{ subscriptionDataSet: all }]);
  return all.map(subscriptionOf).filter((subscription) => subscription !== undefined);
}

/** Undefined for a TAG expression without a tag. */
function subscriptionOf(data: SubscriptionData): Subscription | undefined {
  const { topic, expressionType, subString: expression, subVersion: version } = data;
  if (isTagType(expressionType)) return tagSubscription(topic, expression, version);
  return propertySubscription({ topic, expression, expressionType, version });
}
