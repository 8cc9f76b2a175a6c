/** The members of a consumer group as brokers report them, and its settings as brokers take them. */
import {
  type ConsumerConnection,
  GROUP_ATTRIBUTES,
  groupAttribute,
  type SubscriptionGroupConfig,
} from '../../protocol/bodies/mod.ts';
import type { AttributeChanges } from './topic-header.ts';

export interface GroupMember {
  readonly clientId: string;
  /** The `host:port` that the member connects from. */
  readonly address: string;
  readonly language: string;
  /** RocketMQ's number for the client's version. */
  readonly version: number;
}

export interface GroupSubscription {
  readonly topic: string;
  /** For example `TagA || TagB`. */
  readonly expression: string;
  readonly expressionType: string;
}

/** A group with members on one broker. */
export interface GroupMembers {
  readonly members: readonly GroupMember[];
  readonly subscriptions: readonly GroupSubscription[];
  readonly messageModel: 'CLUSTERING' | 'BROADCASTING' | undefined;
}

export function groupMembers(answer: ConsumerConnection): GroupMembers {
  const { connectionSet, subscriptionTable, messageModel } = answer;
  return {
    members: connectionSet.map(({ clientId, clientAddr, language, version }) => {
      return { clientId, address: clientAddr, language, version };
    }),
    subscriptions: Array.from(subscriptionTable, ([topic, { subString, expressionType }]) => {
      return { topic, expression: subString, expressionType };
    }),
    messageModel,
  };
}

/** RocketMQ takes attributes only as changes: `+name` sets one, `-name` removes one. */
export function groupRequest(group: SubscriptionGroupConfig): SubscriptionGroupConfig {
  const signed = [...group.attributes]
    .filter(([name]) => !group.attributes.has(`-${name}`) && !group.attributes.has(`+${name}`))
    .map(([name, value]) => [/^[+-]/.test(name) ? name : `+${name}`, value] as const);
  return { ...group, attributes: new Map(signed) };
}

/** The group with `changes`, for `putGroups`. Its other attributes stay. */
export function withAttributes(
  group: SubscriptionGroupConfig,
  changes: AttributeChanges = {},
): SubscriptionGroupConfig {
  const attributes = new Map(group.attributes);
  for (const [name, value] of Object.entries(changes)) {
    if (value !== undefined) attributes.set(name, value);
    // A broker refuses to remove what a new group does not have.
    else if (attributes.delete(name)) attributes.set(`-${name}`, '');
  }
  return { ...group, attributes };
}

/** What an attribute of a group means with this value, or without one. */
export function findGroupAttribute(name: string, value: string | undefined) {
  if (!Object.hasOwn(GROUP_ATTRIBUTES, name)) return value;
  const attributes = new Map(value === undefined ? [] : [[name, value]]);
  return groupAttribute({ attributes }, name as keyof typeof GROUP_ATTRIBUTES);
}
