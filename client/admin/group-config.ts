/** The settings of a consumer group, as brokers report them and as they take them. Pure. */
import {
  GROUP_ATTRIBUTES,
  groupAttribute,
  type SubscriptionGroupConfig,
  subscriptionGroupConfig,
} from '../../protocol/bodies/mod.ts';
import type { AttributeChanges } from './calls/topics.ts';

/** A consumer group with all its settings on one broker. */
export type GroupConfig = SubscriptionGroupConfig;

/** A group with every setting at its default. */
export function newGroupConfig(group: string): GroupConfig {
  return { ...subscriptionGroupConfig.fallback(), groupName: group };
}

/** RocketMQ takes attributes only as changes: `+name` sets one, `-name` removes one. */
export function groupRequest(group: GroupConfig): GroupConfig {
  const signed = [...group.attributes]
    .filter(([name]) => !group.attributes.has(`-${name}`) && !group.attributes.has(`+${name}`))
    .map(([name, value]) => [/^[+-]/.test(name) ? name : `+${name}`, value] as const);
  return { ...group, attributes: new Map(signed) };
}

/** The group with `changes`, for `putGroups`. Its other attributes stay. */
export function withAttributes(group: GroupConfig, changes: AttributeChanges = {}): GroupConfig {
  const attributes = new Map(group.attributes);
  for (const [name, value] of Object.entries(changes)) {
    if (value !== undefined) attributes.set(name, value);
    // A broker refuses to remove an attribute that a new group does not have.
    else if (attributes.delete(name)) attributes.set(`-${name}`, '');
  }
  return { ...group, attributes };
}

/** The effective value of a group attribute that is set to `value`, or is not set. */
export function findGroupAttribute(name: string, value: string | undefined) {
  if (!Object.hasOwn(GROUP_ATTRIBUTES, name)) return value;
  const attributes = new Map(value === undefined ? [] : [[name, value]]);
  return groupAttribute({ attributes }, name as keyof typeof GROUP_ATTRIBUTES);
}
