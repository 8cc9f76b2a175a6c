/** Servers sign in as `Super` users. This file lists the exceptions to the rights of such users. */
import type { StoredUser, TenantInfo } from '../../protocol/bodies/mod.ts';
import type { RequestRow, ServerRole } from '../../protocol/mod.ts';

export interface KnownUser extends StoredUser {
  /** Set only for the servers' own user (`any`) and for the role identities derived from that user. */
  readonly role?: ServerRole | 'any';
  /** Set if requests must not change this user. The value is the option that defines the user. */
  readonly fixedBy?: string;
  /** The user's tenant. If this server does not know the tenant yet, the user has no access. */
  readonly bounds?: TenantInfo | undefined;
}

/** Why this user may not make the request, whatever its rules say; undefined if the rules decide. */
export function whyForbidden(
  { isSentByProxies, onlyFrom, servedBy }: RequestRow,
  user: KnownUser | undefined,
): string | undefined {
  if (onlyFrom !== undefined && !hasRole(user, onlyFrom)) return `only a ${onlyFrom} may send it`;
  const isOfProxies = servedBy.includes('proxy') || isSentByProxies === true;
  return user?.role === 'proxy' && !isOfProxies ? 'a proxy does not need it' : undefined;
}

export function hasRole(user: KnownUser | undefined, role: ServerRole): boolean {
  return user?.role === role || user?.role === 'any';
}

/** Proxies need passwords to check signatures. The operator copies them to new broker groups. */
export function mayReadPasswords({ role }: KnownUser): boolean {
  return role === 'any' || role === 'proxy' || role === 'operator';
}
