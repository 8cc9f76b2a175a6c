/**
 * The rules for changing a tenant's users. Access rules for resources outside the tenant are refused,
 * although the access guard would ignore them anyway. The refusal tells the author about the mistake.
 * It also keeps such rules away from brokers that do not support tenants.
 */
import { whyOutside } from '../../../network/access/mod.ts';
import {
  DEFAULT_USERS_MAX,
  type StoredUser,
  type TenantInfo,
} from '../../../protocol/bodies/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import type { Tenants } from './tenants.ts';

/** Bytes of access rules that a tenant gets per allowed user, so that no tenant takes all space. */
const RULES_BYTES_MEAN = 2048;

interface Members {
  readonly tenants: Tenants;
  readonly stored: ReadonlyMap<string, StoredUser>;
  find(name: string): StoredUser | undefined;
}

/** Throws unless the user belongs to `tenant`, or is new and has one of the tenant's prefixes. */
export function requireAdministered(users: Members, tenant: string, name: string): void {
  const { prefixes = [] } = users.tenants.all.get(tenant) ?? {};
  const user = users.find(name);
  if (user ? user.tenant === tenant : prefixes.some((one) => name.startsWith(one))) return;
  const expected = `a user of tenant ${tenant}, or a free name that starts with ${prefixes.join(' or ')}`;
  refuse(name, `expected ${expected}`);
}

export function requireFitsTenant(users: Members, name: string, user: StoredUser): void {
  if (user.tenant === undefined) {
    if (user.isTenantAdmin) refuse(name, 'only a user of a tenant can be its administrator');
    return;
  }
  const tenant = users.tenants.all.get(user.tenant);
  if (tenant === undefined) refuse(name, `there is no tenant ${user.tenant.slice(0, 63)}`);
  if (user.userType === 'Super') refuse(name, 'a user of a tenant cannot be Super');
  const stored = users.stored.get(name);
  const before = stored?.tenant === tenant.name ? stored : undefined;
  // Check only new rules. An existing rule may stay even if its grant has ended.
  const old = new Set(before && entriesOf(before).map(textOf));
  for (const entry of entriesOf(user)) {
    const reason = old.has(textOf(entry)) ? undefined : whyOutside(tenant, entry);
    if (reason !== undefined) refuse(name, reason);
  }
  const reason = whyFull(users, tenant, before, user);
  if (reason !== undefined) refuse(name, reason);
}

function whyFull(
  { stored }: Members,
  { limits, name }: TenantInfo,
  before: StoredUser | undefined,
  user: StoredUser,
): string | undefined {
  const usersMax = limits.get('users') ?? DEFAULT_USERS_MAX;
  const others = [...stored.values()].filter((one) => one.tenant === name && one !== before);
  if (!before && others.length >= usersMax) return `tenant ${name} may have ${usersMax} users`;
  if (before && rulesBytesOf(user) <= rulesBytesOf(before)) return undefined;
  const bytesMax = Math.max(usersMax, DEFAULT_USERS_MAX) * RULES_BYTES_MEAN;
  const bytes = [...others, user].reduce((sum, one) => sum + rulesBytesOf(one), 0);
  return bytes <= bytesMax ? undefined : `tenant ${name} may have ${bytesMax} bytes of rules`;
}

const sizes = new WeakMap<StoredUser, number>();

export function rulesBytesOf(user: StoredUser): number {
  const size = sizes.get(user) ?? JSON.stringify(user.policies).length;
  sizes.set(user, size);
  return size;
}

function entriesOf({ policies }: StoredUser) {
  return policies.flatMap(({ entries }) => entries);
}

function textOf({ actions, decision, resource }: ReturnType<typeof entriesOf>[number]): string {
  return `${decision} ${actions.join()} ${resource}`;
}

function refuse(name: string, reason: string): never {
  throw new Failure('NoPermission', `Cannot change user ${name.slice(0, 128)}: ${reason}`);
}
