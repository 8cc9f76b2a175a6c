/**
 * Parses access rules, and finds the rule that decides a request. It works as in RocketMQ, except that
 * a denial wins a tie, and that only a rule with the exact name covers an internal topic.
 */
import type { Policy, PolicyEntry, StoredUser } from '../../protocol/bodies/mod.ts';
import {
  type Action,
  AUTO_CREATE_TOPIC,
  BENCHMARK_TOPIC,
  Failure,
  isSystemTopic,
  METADATA_JOURNAL_TOPIC,
  TRACE_TOPIC,
} from '../../protocol/mod.ts';
import { type AddressRange, isInRanges, parseRange } from './address-range.ts';

const TYPES = ['Cluster', 'Namespace', 'Topic', 'Group'] as const;
const ACTIONS = ['All', 'Pub', 'Sub', 'Create', 'Update', 'Delete', 'Get', 'List'] as const;
const DECISIONS = ['Allow', 'Deny'] as const;
const POLICY_TYPES = ['Custom', 'Default'] as const;
const RESOURCE_LENGTH_MAX = 300;
const RANGES_MAX = 100;
/** System topics that a prefix rule may cover. Other system topics expose messages of any topic. */
const PUBLIC_TOPICS: ReadonlySet<string> = new Set([
  AUTO_CREATE_TOPIC,
  BENCHMARK_TOPIC,
  TRACE_TOPIC,
]);

/** What a request needs: any one of the actions on a resource. */
export interface Need {
  readonly type: (typeof TYPES)[number];
  readonly name: string;
  readonly actions: readonly Action[];
  /** The request gives only a message's offset, not its topic. A refusal must not reveal the topic. */
  readonly isUnnamed?: boolean;
  /** The request names a retry topic of this group. */
  readonly isForRetries?: boolean;
  /** The request only reads, as a member of `TOOLS_GROUP`. */
  readonly isReadOfTool?: boolean;
  /** For a tenant's user, these needs replace this one. Tenants have no rights on the cluster. */
  readonly ofTenants?: readonly Need[];
}

export interface Rule {
  readonly entry: PolicyEntry;
  readonly isDefault: boolean;
  readonly isAllowed: boolean;
  /** Undefined if the rule applies to all resource types. */
  readonly type: Need['type'] | undefined;
  /** A whole name or a prefix. Empty if the rule applies to all names. */
  readonly name: string;
  readonly isPrefix: boolean;
  /** In lower case. */
  readonly actions: readonly string[];
  /** Empty if the rule applies to all source addresses. */
  readonly sources: readonly AddressRange[];
}

/** A rule's name in `versions` has a space, and stays there when the rule is deleted. */
export function hasHadRules({ policies, versions }: StoredUser): boolean {
  return policies.length > 0 || (versions?.keys().some((part) => part.includes(' ')) ?? false);
}

/** The rules of the policies, in the order in which they are tried. Throws a `Failure`. */
export function rulesOf(policies: readonly Policy[]): Rule[] {
  const rules = policies.flatMap(({ policyType, entries }) =>
    entries.map((entry) => ruleOf(entry, policyTypeOf(policyType) === 'Default')),
  );
  return rules.sort(
    (one, other) =>
      Number(one.isDefault) - Number(other.isDefault) ||
      Number(one.type === undefined) - Number(other.type === undefined) ||
      Number(one.isPrefix) - Number(other.isPrefix) ||
      other.name.length - one.name.length ||
      Number(one.isAllowed) - Number(other.isAllowed),
  );
}

/** The rule that allows or denies the need. If there is no rule, the request is denied. */
export function findRule(rules: readonly Rule[], need: Need, host: string): Rule | undefined {
  const { type, name, actions } = need;
  const isInternal = type === 'Topic' && isSystemTopic(name) && !PUBLIC_TOPICS.has(name);
  // No rule gives access to the metadata journal, because it holds the passwords.
  if (isInternal && name === METADATA_JOURNAL_TOPIC) return undefined;
  return rules.find(
    (rule) =>
      (rule.type === undefined || rule.type === type) &&
      (rule.isPrefix ? !isInternal && name.startsWith(rule.name) : name === rule.name) &&
      (rule.actions.includes('all') || actions.some((one) => rule.actions.includes(one))) &&
      (rule.sources.length === 0 || isInRanges(host, rule.sources)),
  );
}

/** Parses an action and one resource, as a person types them, into a need. Throws a `Failure`. */
export function needOf(action: string, resource: string): Need {
  const { type, name, isPrefix } = parseResource(resource);
  if (type === undefined || isPrefix) {
    refuse('resource', resource, 'one name, such as Topic:orders');
  }
  return {
    type,
    name,
    actions: [choose('action', action, ACTIONS.slice(1)).toLowerCase() as Action],
  };
}

export function policyTypeOf(text: string | undefined): (typeof POLICY_TYPES)[number] {
  return choose('policy type', text ?? 'Custom', POLICY_TYPES);
}

/** The resource in its standard spelling. Throws a `Failure`. */
export function resourceOf(text: string): string {
  const { type, name, isPrefix } = parseResource(text);
  return type === undefined ? '*' : `${type}:${name}${isPrefix ? '*' : ''}`;
}

/** Returns the choice that equals `text`, ignoring case. Throws a `Failure`. */
export function choose<T extends string>(what: string, text: string, choices: readonly T[]): T {
  const choice = choices.find((one) => one.toLowerCase() === text.trim().toLowerCase());
  return choice ?? refuse(what, text, `one of ${choices.join(', ')}`);
}

function ruleOf(entry: PolicyEntry, isDefault: boolean): Rule {
  const { sourceIps = [] } = entry;
  const resource = resourceOf(entry.resource);
  if (entry.actions.length === 0) refuse('rule', resource, 'at least one action');
  if (sourceIps.length > RANGES_MAX) refuse('rule', resource, `at most ${RANGES_MAX} addresses`);
  const actions = [...new Set(entry.actions.map((one) => choose('action', one, ACTIONS)))];
  const decision = choose('decision', entry.decision, DECISIONS);
  return {
    entry: { resource, actions, decision, sourceIps: sourceIps.length > 0 ? sourceIps : undefined },
    isDefault,
    isAllowed: decision === 'Allow',
    ...parseResource(resource),
    actions: actions.map((one) => one.toLowerCase()),
    sources: sourceIps.map(
      (one) => parseRange(one) ?? refuse('source address', one, 'an IP address or a CIDR range'),
    ),
  };
}

function parseResource(text: string): Pick<Rule, 'type' | 'name' | 'isPrefix'> {
  if (text.trim() === '*') return { type: undefined, name: '', isPrefix: true };
  const [, type, name = '', star] = /^(\w+):([^*\s]*)(\*?)$/.exec(text.trim()) ?? [];
  if (type === undefined || name + star === '' || text.length > RESOURCE_LENGTH_MAX) {
    refuse('resource', text, 'a text such as Topic:orders, Group:billing*, Topic:* or *');
  }
  return { type: choose('resource type', type, TYPES), name, isPrefix: star === '*' };
}

function refuse(what: string, text: string, expected: string): never {
  const shown = JSON.stringify(text.slice(0, 80));
  throw new Failure('NoPermission', `Cannot use the ${what} ${shown}: expected ${expected}`);
}
