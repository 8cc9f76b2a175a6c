/** Finds the account that is charged with the time spent on a user's requests. */
import { brokerRequests, type Command, Failure, rowsWith } from '../../protocol/mod.ts';
import type { FairShares, TimeAccount } from '../../runtime/mod.ts';
import type { KnownUser } from './roles.ts';

const LISTS = rowsWith(brokerRequests, 'hasLongList');
const LIST_BYTES_MAX = 256 * 1024;

export function findAccount(
  shares: FairShares,
  user: KnownUser | undefined,
): TimeAccount | undefined {
  if (user === undefined) return shares.refused;
  // Users without a tenant need no account until some tenant has been active on this server.
  if (user.bounds === undefined && shares.tenants.size === 0) return undefined;
  return user.userType === 'Super' ? undefined : shares.activate(user.bounds);
}

/**
 * Refuses a tenant's request if the list in its body is too large. Call this before the access check,
 * which decodes the list. `named` is the user that the request claims to come from, and is not
 * authenticated yet. An unknown user is treated like a user of a tenant.
 */
export function findListRefusal(
  shares: FairShares,
  { body, code }: Command,
  named: KnownUser | undefined,
): Failure | undefined {
  if (body.length <= LIST_BYTES_MAX) return undefined;
  const [name] = LISTS.find(([, row]) => row.code === code) ?? [];
  const isBound = named === undefined ? shares.tenants.size > 0 : named.tenant !== undefined;
  if (name === undefined || !isBound) return undefined;
  const sizes = `its body has ${body.length} bytes, and a tenant may send ${LIST_BYTES_MAX}`;
  return new Failure('NoPermission', `Cannot serve ${name}: ${sizes}; use several clients`);
}
