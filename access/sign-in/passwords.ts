/**
 * A user without a password has a random one with a mark. Older servers take that for a password that
 * no client knows, while they would let anybody sign with an empty one.
 */
import type { StoredUser } from '../../protocol/bodies/mod.ts';
import type { Random } from '../../runtime/mod.ts';

const UNUSABLE = /^no-password:[\da-f]{48}$/;
/** Sorts after all passwords, also unreadable ones, so it loses when equal versions are merged. */
const WITHHELD = '\uffffwithheld:';

/** Stands for a password that a broker cannot read or must not store. Random for the same reason. */
export function makeWithheldPassword(random: Random): string {
  return WITHHELD + random.bytes(24).toString('hex');
}

export function isWithheld(password: unknown): boolean {
  return typeof password === 'string' && password.startsWith(WITHHELD);
}

export function makeUnusablePassword(random: Random): string {
  return `no-password:${random.bytes(24).toString('hex')}`;
}

export function isUsablePassword(password: string): boolean {
  return password !== '' && !UNUSABLE.test(password);
}

/** Those with which its requests may be signed. */
export function passwordsOf(user: StoredUser | undefined): string[] {
  if (user === undefined || !isUsablePassword(user.password)) return [];
  const all = isWithheld(user.password) ? [] : [user.password];
  if (user.otherPassword && !isWithheld(user.otherPassword)) all.push(user.otherPassword);
  return all;
}
