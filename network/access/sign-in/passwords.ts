/**
 * A user without a password is stored with a random password that has a special prefix. Older servers
 * treat it as a real password that no client knows. An empty password would make them admit anybody.
 */
import type { StoredUser } from '../../../protocol/bodies/mod.ts';
import type { Random } from '../../../runtime/mod.ts';

const UNUSABLE = /^no-password:[\da-f]{48}$/;
/**
 * Prefix of a placeholder password. If two copies of a user have the same version, a merge keeps the
 * password that sorts first. This prefix sorts last, so a placeholder never replaces a real password.
 */
const WITHHELD = '\uffffwithheld:';

/** A placeholder for a password that a broker cannot read or store. Random, so nobody can guess it. */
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

export function passwordsOf(user: StoredUser | undefined): string[] {
  if (user === undefined || !isUsablePassword(user.password)) return [];
  const all = isWithheld(user.password) ? [] : [user.password];
  if (user.otherPassword && !isWithheld(user.otherPassword)) all.push(user.otherPassword);
  return all;
}
