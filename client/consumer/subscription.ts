/** A subscription selects messages of a topic: all of them, by tag, or by their properties. */

import type { SubscriptionData } from '../../protocol/bodies/mod.ts';
import { Failure, javaHash, splitTagExpression } from '../../protocol/mod.ts';
import { is, type Rule, required } from '../session/option-rules.ts';

/**
 * `'*'` for all messages, tags such as `'TagA || TagB'`, or an SQL92 expression about properties
 * such as `{ sql: 'amount > 100' }`. SQL92 needs `enablePropertyFilter=true` on the brokers.
 */
export type Filter = string | { readonly sql: string };

/** Where a group begins in a queue that it has never consumed. */
export type StartFrom = 'last' | 'first' | Date;

export interface Subscription {
  readonly topic: string;
  readonly type: 'TAG' | 'SQL92';
  readonly expression: string;
  /** Empty if every tag is wanted, or if the filter is SQL92, which only brokers evaluate. */
  readonly tags: ReadonlySet<string>;
  /** Brokers compare versions to find the newer one of two subscriptions. */
  readonly version: number;
}

export const START_RULE: Rule = {
  expected: '"first" or "last", or a Date',
  accepts: (value) =>
    value === 'first' || value === 'last' || (value instanceof Date && value.getTime() >= 0),
};

export const SUBSCRIPTIONS_RULE = required({
  expected: 'topics with their filters, such as { orders: "*" }',
  accepts: (value) => is.object.accepts(value) && Object.keys(value as object).length > 0,
});

export function subscriptionOf(topic: string, filter: unknown, version: number): Subscription {
  if (typeof filter === 'string') return tagSubscription(topic, filter, version);
  const sql = typeof filter === 'object' && filter !== null && 'sql' in filter && filter.sql;
  if (typeof sql === 'string' && sql.trim() !== '') {
    return { topic, type: 'SQL92', expression: sql, tags: new Set(), version };
  }
  throw new Failure(
    'SubscriptionUnparsable',
    `Cannot subscribe to "${topic}": the filter has neither tags nor an expression, expected "*", "TagA || TagB" or { sql: "amount > 100" }`,
  );
}

function tagSubscription(topic: string, expression: string, version: number): Subscription {
  const parts = splitTagExpression(expression);
  const tags = new Set(parts.filter((part) => part !== '' && part !== '*'));
  if (parts.includes('*') && tags.size > 0) {
    throw new Failure(
      'SubscriptionUnparsable',
      `Cannot subscribe to "${topic}": "*" stands alone, is "${expression}"`,
    );
  }
  const shortest = tags.size === 0 ? '*' : [...tags].join(' || ');
  return { topic, type: 'TAG', expression: shortest, tags, version };
}

/** Checks the tag again, because brokers compare only its hash, which two tags may share. */
export function wants({ tags }: Subscription, tag: string | undefined): boolean {
  return tags.size === 0 || (tag !== undefined && tags.has(tag));
}

export function subscriptionData(subscription: Subscription): SubscriptionData {
  const { topic, type, expression, tags, version } = subscription;
  return {
    classFilterMode: false,
    codeSet: Array.from(tags, javaHash),
    expressionType: type,
    subString: expression,
    subVersion: version,
    tagsSet: [...tags],
    topic,
  };
}
