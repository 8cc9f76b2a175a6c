/** Whose share the requests of a user count against. */
import type { Account, FairShares } from '../runtime/mod.ts';
import type { KnownUser } from './roles.ts';

/** Servers and administrators of the cluster have none. Nor has anybody until a tenant has had work. */
export function findAccount(shares: FairShares, user: KnownUser | undefined): Account | undefined {
  if (user === undefined) return shares.refused;
  if (user.bounds === undefined && shares.tenants.size === 0) return undefined;
  return user.userType === 'Super' ? undefined : shares.activate(user.bounds);
}
