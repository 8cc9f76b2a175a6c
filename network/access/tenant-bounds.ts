/**
 * Pure functions that confine users to their tenant. Whatever their rules say, users can access only
 * the topics and groups with one of the tenant's prefixes, and the topics granted to the tenant.
 */
import type { PolicyEntry, TenantInfo } from '../../protocol/bodies/mod.ts';
import { type Action, isSystemGroup, isSystemTopic } from '../../protocol/mod.ts';
import { type Need, rulesOf } from './rules.ts';

export type TenantBounds = Pick<TenantInfo, 'name' | 'prefixes' | 'received'>;

export const GRANT_ACTIONS = ['Pub', 'Sub', 'Get'] as const;

/** Prefixes of retry topics, dead-letter topics and light queues. The tenant's prefix follows. */
const MARKS = /^(%RETRY%|%DLQ%)?(%LMQ%\$?)?/;
const OF_REPLIES = /^[^%]*_REPLY_TOPIC$/;

/** The part of a topic's or group's name that decides its tenant; empty if no tenant can own it. */
export function ownedPartOf(name: string): string {
  const part = name.startsWith('%') ? name.replace(MARKS, '') : name;
  const isShared = isSystemTopic(part) || isSystemGroup(part) || OF_REPLIES.test(part);
  return isShared ? '' : part;
}

export function ownsName({ prefixes }: Pick<TenantBounds, 'prefixes'>, name: string): boolean {
  const part = ownedPartOf(name);
  return prefixes.some((prefix) => part.startsWith(prefix));
}

/** Returns a fast function that finds the tenant of a name. The longest matching prefix wins. */
export function indexOwners<Tenant extends Pick<TenantBounds, 'prefixes'>>(
  tenants: readonly Tenant[],
): (name: string) => Tenant | undefined {
  const byPrefix = new Map(tenants.flatMap((one) => one.prefixes.map((prefix) => [prefix, one])));
  const lengths = [...new Set(Array.from(byPrefix.keys(), ({ length }) => length))];
  lengths.sort((one, other) => other - one);
  return (name) => {
    if (lengths.length === 0) return undefined;
    const part = ownedPartOf(name);
    for (const length of lengths) {
      const tenant = byPrefix.get(part.slice(0, length));
      if (tenant !== undefined) return tenant;
    }
    return undefined;
  };
}

/** The name prefixes that the tenant's rules may use. A group's rules also cover its retry topics. */
export function startsOfNames(
  { prefixes }: Pick<TenantBounds, 'prefixes'>,
  type: 'Topic' | 'Group',
): string[] {
  const light = ['', '%LMQ%', '%LMQ%$'];
  const marks = type === 'Group' ? light : [...light, ...light.map((mark) => `%DLQ%${mark}`)];
  return prefixes.flatMap((prefix) => marks.map((mark) => mark + prefix));
}

/** Removes the actions that the tenant may not perform from the need; undefined if none is left. */
export function withinTenant(tenant: TenantBounds | undefined, need: Need): Need | undefined {
  if (tenant === undefined || (need.type !== 'Topic' && need.type !== 'Group')) return undefined;
  if (ownsName(tenant, need.name)) return need;
  const granted = need.type === 'Topic' ? grantedActions(tenant, need.name) : [];
  const actions = need.actions.filter((one) => granted.includes(one));
  return actions.length === 0 ? undefined : { ...need, actions };
}

/** Adapts a request's needs for a tenant's user. A read as `TOOLS_GROUP` needs no group right. */
export function needsInTenant(
  tenant: TenantInfo,
  { isForWholeClient, request }: { readonly request: string; readonly isForWholeClient: boolean },
  needs: readonly Need[],
): Need[] {
  const actions = findActionsOnGranted(request, needs);
  return needs.flatMap((need) => {
    if (need.isReadOfTool) return [];
    if (need.ofTenants !== undefined) return need.ofTenants;
    if (need.type !== 'Topic' || !wasGranted(tenant, need.name)) return need;
    if (isForWholeClient) return [];
    return actions === undefined ? need : { ...need, actions };
  });
}

/** Returns why the rule exceeds the tenant's bounds, or undefined. Throws a `Failure`. */
export function whyOutside(tenant: TenantBounds, entry: PolicyEntry): string | undefined {
  const isInside = rulesOf([{ entries: [entry] }]).every((rule) => {
    if (!rule.isAllowed) return true;
    if (rule.type !== 'Topic' && rule.type !== 'Group') return false;
    if (ownsName(tenant, rule.name)) return true;
    const granted =
      rule.type === 'Topic' && !rule.isPrefix ? grantedActions(tenant, rule.name) : [];
    return rule.actions.every((one) => granted.includes(one));
  });
  if (isInside) return undefined;
  const rule = `${entry.actions.join(',')} on ${entry.resource}`;
  return `${rule} is outside of tenant ${tenant.name}: ${describeBounds(tenant)}`;
}

export function describeBounds({ prefixes }: Pick<TenantBounds, 'prefixes'>): string {
  return `expected a topic or group that starts with ${prefixes.join(' or ')}, or a topic whose owner has granted that`;
}

/** The actions that are enough on a granted topic: `Sub` to move offsets, `Get` for tool reads. */
function findActionsOnGranted(request: string, needs: readonly Need[]): Action[] | undefined {
  if (request === 'INVOKE_BROKER_TO_RESET_OFFSET') return ['sub'];
  return needs.some((one) => one.isReadOfTool) ? ['sub', 'get'] : undefined;
}

function wasGranted(tenant: TenantInfo, name: string): boolean {
  const { received, revoked = [] } = tenant;
  const isListed = received.some(({ topic }) => topic === name) || revoked.includes(name);
  return isListed && !ownsName(tenant, name);
}

/** The actions that the tenant was granted on a topic. `Sub` includes the right to view the topic. */
function grantedActions({ received }: TenantBounds, name: string): string[] {
  const { actions = [] } = received.find(({ topic }) => topic === name) ?? {};
  return actions.flatMap((one) => (one === 'Sub' ? ['sub', 'get'] : one.toLowerCase()));
}
