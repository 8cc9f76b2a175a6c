/** Finds the time account to which the requests of a user are charged. */
import { brokerRequests, type Command, Failure } from '../protocol/mod.ts';
import type { FairShares, TimeAccount } from '../runtime/mod.ts';
import type { KnownUser } from './roles.ts';

/** Requests whose duration grows with a list in their body. The broker cannot interrupt a request. */
const LISTS = ['HEART_BEAT', 'LOCK_BATCH_MQ', 'UNLOCK_BATCH_MQ', 'BATCH_ACK_MESSAGE'] as const;
const LIST_BYTES_MAX = 256 * 1024;

/** Undefined for `Super` users, and for users without a tenant until any tenant has been active. */
export function findAccount(
  shares: FairShares,
  user: KnownUser | undefined,
): TimeAccount | undefined {
  if (user === undefined) return shares.refused;
  if (user.bounds === undefined && shares.tenants.size === 0) return undefined;
  return user.userType === 'Super' ? undefined : shares.activate(user.bounds);
}

/**
 * Refuses a tenant's request whose list is too large. This runs before the access check, which also
 * decodes the list. So `named` is not verified yet, and an unknown user is treated like a tenant's
 * user.
 */
export function findListRefusal(
  shares: FairShares,
  { body, code }: Command,
  named: KnownUser | undefined,
): Failure | undefined {
  if (body.length <= LIST_BYTES_MAX) return undefined;
  const name = LISTS.find((one) => brokerRequests[one].code === code);
  const isBound = named === undefined ? shares.tenants.size > 0 : named.tenant !== undefined;
  if (name === undefined || !isBound) return undefined;
  const sizes = `its body has ${body.length} bytes, and a tenant may send ${LIST_BYTES_MAX}`;
  return new Failure('NoPermission', `Cannot serve ${name}: ${sizes}; use several clients`);
}
