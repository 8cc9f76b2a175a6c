/**
 * The part of a User's rules that its namespace may give. Pure.
 *
 * Brokers keep the users of a tenant inside it, but let other users go wherever their rules say. So
 * these lose the rules that lead into a tenant, and their wildcards get denials for its names.
 */
import { findRule, ownsName, rulesOf, startsOfNames, whyOutside } from '../../access/mod.ts';
import type { PolicyEntry, StoredUser, TenantInfo } from '../../client/mod.ts';
import { assert } from '../../runtime/mod.ts';
import type { KnownTenant, Scope } from '../topics-and-groups/scope.ts';

export interface BoundedRules {
  readonly entries: readonly PolicyEntry[];
  /** Undefined also while it keeps a rule that leads out of its tenant. */
  readonly tenant: string | undefined;
  readonly problems: readonly string[];
}

/** What becomes of one action of one rule. */
interface Verdict {
  readonly isKept: boolean;
  readonly problem?: string | undefined;
  /** The resources to deny, so that it can be kept. */
  readonly denied?: readonly string[];
}

/** With more, brokers might refuse the rules for their size, and the wildcard would stay open. */
const DENIALS_MAX = 600;
const EVERY_TOPIC = rulesOf([
  { entries: [{ resource: 'Topic:*', actions: ['All'], decision: 'Allow' }] },
]);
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
  const judged = wanted.map((entry) => ({
    entry,
    verdicts: byAction(entry).map((one) => judge(one, scope, existing.has(textOf(one)))),
  }));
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

/** Without the addresses, which only brokers check. */
function byAction({ actions, decision, resource }: PolicyEntry): PolicyEntry[] {
  return actions.map((action) => ({ actions: [action], decision, resource }));
}

function textOf({ actions, decision, resource }: PolicyEntry): string {
  return `${decision} ${actions.join()} ${resource}`;
}

function judge(entry: PolicyEntry, scope: Scope, exists: boolean): Verdict {
  if (entry.decision === 'Deny') return { isKept: true };
  if (scope.own !== undefined) return judgeMember(entry, scope, scope.own, exists);
  return judgeOutsider(entry, scope.isTrusted ? [] : scope.tenants, exists);
}

function judgeMember(
  entry: PolicyEntry,
  { isTrusted, tenants }: Scope,
  own: TenantInfo,
  exists: boolean,
): Verdict {
  const problem = whyOutside(own, entry);
  if (problem === undefined) return { isKept: true };
  const mayStay = exists && tenants.some(({ name, keepsRules }) => name === own.name && keepsRules);
  const verdict = mayStay
    ? judgeOutsider(entry, isTrusted ? [] : tenants, true)
    : { isKept: false };
  return { ...verdict, problem: verdict.isKept ? `${problem} (${FOR_NOW})` : problem };
}

function judgeOutsider(
  entry: PolicyEntry,
  tenants: readonly KnownTenant[],
  exists: boolean,
): Verdict {
  const reached = tenants
    .map((tenant) => ({ tenant, denials: denialsFor(entry, tenant) }))
    .filter(({ denials }) => denials?.length !== 0);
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

/** The denials that keep a rule out of the tenant; undefined if nothing would be left of it. */
function denialsFor(entry: PolicyEntry, tenant: KnownTenant): string[] | undefined {
  const [rule] = rulesOf([{ entries: [entry] }]);
  assert(rule !== undefined, 'a rule for each entry');
  const { type, name, isPrefix } = rule;
  const below = (of: 'Topic' | 'Group') =>
    startsOfNames(tenant, of).flatMap((start) => (start.startsWith(name) ? `${of}:${start}*` : []));
  if (type === undefined) return ['Cluster:*', 'Namespace:*', ...below('Topic'), ...below('Group')];
  if (type !== 'Topic' && type !== 'Group') return undefined;
  if (isPrefix) {
    return startsOfNames(tenant, type).some((one) => name.startsWith(one))
      ? undefined
      : below(type);
  }
  // The internal topics, which no wildcard covers, hold the messages of all tenants.
  const isInternal = type === 'Topic' && !findRule(EVERY_TOPIC, { type, name, actions: [] }, '');
  return isInternal || ownsName(tenant, name) ? undefined : [];
}
