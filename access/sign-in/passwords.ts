/**
 * A user without a password has a random one with a mark. Older servers take that for a password that
 * no client knows, while they would let anybody sign with an empty one.
 */
import type { StoredUser } from '../../protocol/bodies/mod.ts';
import type { Random } from '../../runtime/mod.ts';

const UNUSABLE = /^no-password:[\da-f]{48}$/;

export function makeUnusablePassword(random: Random): string {
  return `no-password:${random.bytes(24).toString('hex')}`;
}

export function isUsablePassword(password: string): boolean {
  return password !== '' && !UNUSABLE.test(password);
}

/** Those with which its requests may be signed. */
export function passwordsOf(user: StoredUser | undefined): string[] {
  if (user === undefined || !isUsablePassword(user.password)) return [];
  return user.otherPassword ? [user.password, user.otherPassword] : [user.password];
}
