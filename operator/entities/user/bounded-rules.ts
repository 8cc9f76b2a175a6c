/**
 * Restricts a User's rules to the rights that its namespace may grant. Pure.
 *
 * Brokers confine only users that belong to a tenant. For any other user, this file drops the rules
 * that give access to a tenant, and adds denials for the tenant's names to wildcard rules.
 */

import type { PolicyEntry, StoredUser, TenantInfo } from '../../../client/mod.ts';
import {
  findRule,
  ownsName,
  rulesOf,
  startsOfNames,
  whyOutside,
} from '../../../network/access/mod.ts';
import type { KnownTenant, Scope } from '../core/scope.ts';

export interface BoundedRules {
  readonly entries: readonly PolicyEntry[];
  /** The user's tenant. Undefined while the user keeps a rule that gives access outside the tenant. */
  readonly tenant: string | undefined;
  readonly problems: readonly string[];
}

interface Facts {
  readonly own: TenantInfo | undefined;
  readonly keepsRules: boolean;
  /** The tenants that own a name that matches the rule's resource. */
  readonly reached: ReturnType<typeof reachedBy>;
}

interface Verdict {
  readonly isKept: boolean;
  readonly problem?: string | undefined;
  /** The resources that must be denied if the rule is kept. */
  readonly denied?: readonly string[];
}

/** Maximum number of denials. If brokers refused a longer list, the wildcard would stay in force. */
const DENIALS_MAX = 600;
const EVERY_TOPIC = allowingAll('Topic:*');
const FOR_NOW = 'kept for now by `keepExistingRules`';

/** `present` is the user on each broker group that has it. */
export function boundedRules(
  wanted: readonly PolicyEntry[],
  scope: Scope,
  present: readonly StoredUser[],
): BoundedRules {
  const existing = new Set(
    present
      .filter(({ tenant }) => scope.own === undefined || !tenant)
      .flatMap(({ policies }) => policies.flatMap(({ entries }) => entries.flatMap(byAction)))
      .map(textOf),
  );
  const { isTrusted, own, tenants } = scope;
  const keepsRules = tenants.some((one) => one.name === own?.name && one.keepsRules);
  const others = isTrusted || (own && !keepsRules) ? [] : tenants;
  const judged = wanted.map((entry) => {
    const facts = { own, keepsRules, reached: reachedBy(entry.resource, others) };
    return {
      entry,
      verdicts: byAction(entry).map((one) => judge(one, facts, existing.has(textOf(one)))),
    };
  });
  const all = judged.flatMap(({ verdicts }) => verdicts);
  const denied = new Set(all.flatMap((one) => one.denied ?? []));
  const kept = judged.flatMap(({ entry, verdicts }) => {
    const actions = entry.actions.filter((_action, index) => verdicts[index]?.isKept);
    return actions.length === 0 || denied.has(entry.resource) ? [] : { ...entry, actions };
  });
  const denials = Array.from(denied, (resource) => ({
    resource,
    actions: ['All'],
    decision: 'Deny',
  }));
  return {
    entries: [...kept, ...denials],
    tenant: all.some(({ isKept, problem }) => isKept && problem) ? undefined : scope.own?.name,
    problems: all.flatMap(({ problem }) => problem ?? []),
  };
}

/** Splits a rule into one rule per action. Drops the source addresses, which only brokers check. */
function byAction({ actions, decision, resource }: PolicyEntry): PolicyEntry[] {
  return actions.map((action) => ({ actions: [action], decision, resource }));
}

function textOf({ actions, decision, resource }: PolicyEntry): string {
  return `${decision} ${actions.join()} ${resource}`;
}

function judge(entry: PolicyEntry, { own, keepsRules, reached }: Facts, exists: boolean): Verdict {
  if (entry.decision === 'Deny') return { isKept: true };
  if (own === undefined) return judgeOutsider(entry, reached, exists);
  const problem = whyOutside(own, entry);
  if (problem === undefined) return { isKept: true };
  const verdict = exists && keepsRules ? judgeOutsider(entry, reached, true) : { isKept: false };
  return { ...verdict, problem: verdict.isKept ? `${problem} (${FOR_NOW})` : problem };
}

function judgeOutsider(entry: PolicyEntry, reached: Facts['reached'], exists: boolean): Verdict {
  const closed = reached.filter(({ tenant }) => !(exists && tenant.keepsRules));
  const first = closed[0] ?? reached[0];
  if (first === undefined) return { isKept: true };
  const what = `${entry.actions.join()} on ${entry.resource} reaches into tenant ${first.tenant.name}`;
  const problem = `${what}: expected topics and groups that no tenant owns`;
  if (closed.length === 0) return { isKept: true, problem: `${problem} (${FOR_NOW})` };
  const denied = closed.flatMap(({ denials }) => denials ?? []);
  const canBeDenied = closed.every(({ denials }) => denials) && denied.length <= DENIALS_MAX;
  return canBeDenied ? { isKept: true, problem, denied } : { isKept: false, problem };
}

function reachedBy(resource: string, tenants: readonly KnownTenant[]) {
  return allowingAll(resource)
    .flatMap((rule) => tenants.map((tenant) => ({ tenant, denials: denialsFor(rule, tenant) })))
    .filter(({ denials }) => denials?.length !== 0);
}

function allowingAll(resource: string) {
  return rulesOf([{ entries: [{ resource, actions: ['All'], decision: 'Allow' }] }]);
}

/** The denials that exclude the tenant from a rule. Undefined if the rule must be dropped instead. */
function denialsFor(
  { type, name, isPrefix }: ReturnType<typeof rulesOf>[number],
  tenant: KnownTenant,
): string[] | undefined {
  const below = (of: 'Topic' | 'Group') =>
    startsOfNames(tenant, of).flatMap((start) => (start.startsWith(name) ? `${of}:${start}*` : []));
  if (type === undefined) return ['Cluster:*', 'Namespace:*', ...below('Topic'), ...below('Group')];
  if (type !== 'Topic' && type !== 'Group') return undefined;
  if (isPrefix) {
    return startsOfNames(tenant, type).some((one) => name.startsWith(one))
      ? undefined
      : below(type);
  }
  // Internal topics hold messages of all tenants. A topic is internal if no wildcard matches it.
  const isInternal = type === 'Topic' && !findRule(EVERY_TOPIC, { type, name, actions: [] }, '');
  return isInternal || ownsName(tenant, name) ? undefined : [];
}
