/** The members of a consumer group as brokers report them, and its settings as brokers take them. */
import type { ConsumerConnection, SubscriptionGroupConfig } from '../../protocol/bodies/mod.ts';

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
