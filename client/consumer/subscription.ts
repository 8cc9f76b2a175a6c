/** The messages that a consumer wants from a topic: all, or those with certain tags. */
import type { SubscriptionData } from '../../protocol/bodies/mod.ts';
import { Failure, javaHash, splitTagExpression } from '../../protocol/mod.ts';

export interface Subscription {
  readonly topic: string;
  /** `*`, or `TagA || TagB`. */
  readonly expression: string;
  /** Empty if every tag is wanted. */
  readonly tags: ReadonlySet<string>;
  /** Brokers compare versions to find the newer one of two subscriptions. */
  readonly version: number;
}

export function subscriptionOf(topic: string, expression: unknown, version: number): Subscription {
  if (typeof expression !== 'string') {
    throw new Failure(
      'SubscriptionUnparsable',
      `Cannot subscribe to "${topic}": the filter is of type ${typeof expression}, expected a text such as "*" or "TagA || TagB"`,
    );
  }
  const parts = splitTagExpression(expression);
  const tags = new Set(parts.filter((part) => part !== '' && part !== '*'));
  if (parts.includes('*') && tags.size > 0) {
    throw new Failure(
      'SubscriptionUnparsable',
      `Cannot subscribe to "${topic}": "*" stands alone, is "${expression}"`,
    );
  }
  return { topic, expression: tags.size === 0 ? '*' : [...tags].join(' || '), tags, version };
}

/** Brokers filter only by the tag's hash, which two tags may share. */
export function wants({ tags }: Subscription, tag: string | undefined): boolean {
  return tags.size === 0 || (tag !== undefined && tags.has(tag));
}

/** The subscription in the form of a heartbeat. */
export function subscriptionData(subscription: Subscription): SubscriptionData {
  const { topic, expression, tags, version } = subscription;
  return {
    classFilterMode: false,
    codeSet: Array.from(tags, javaHash),
    expressionType: 'TAG',
    subString: expression,
    subVersion: version,
    tagsSet: [...tags],
    topic,
  };
}
