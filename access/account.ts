/** Finds the account whose share of time the requests of a user count against. */
import { brokerRequests, type Command, Failure } from '../protocol/mod.ts';
import type { FairShares, TimeAccount } from '../runtime/mod.ts';
import type { KnownUser } from './roles.ts';

/** A request is never interrupted, and these requests take time for each entry of their lists. */
const LISTS = ['HEART_BEAT', 'LOCK_BATCH_MQ', 'UNLOCK_BATCH_MQ', 'BATCH_ACK_MESSAGE'] as const;
const LIST_BYTES_MAX = 256 * 1024;

/** Servers and cluster administrators have no account, nor do other users before a tenant has work. */
export function findAccount(
  shares: FairShares,
  user: KnownUser | undefined,
): TimeAccount | undefined {
  if (user === undefined) return shares.refused;
  if (user.bounds === undefined && shares.tenants.size === 0) return undefined;
  return user.userType === 'Super' ? undefined : shares.activate(user.bounds);
}

/**
 * Runs before the access check, which decodes the list too. So `named` is not verified yet, and an
 * unknown user gets the same answer as a user of a tenant.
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
