/**
 * Copies users without versions into a new group. A user is copied only if it is the same in all groups
 * that have answered, because a user that is missing anywhere may have been deleted. The initial user
 * is always copied. Otherwise its initial password would be valid in the new group.
 *
 * If another group withholds a password, the user is stored without passwords, and the copy is retried
 * later. The retry is needed because no other code copies a password without a version.
 */
import type { StoredUser, UserState } from '../../../protocol/bodies/mod.ts';
import type { Users } from './users.ts';
import { isSameUser, merge } from './versions.ts';

/** `offers` has the users of each other group. Users that need no retry are removed from it. */
export function takeOlderUsers(users: Users, offers: readonly Map<string, UserState>[]): void {
  const { passwords } = users;
  for (const name of new Set(offers.flatMap((offer) => [...offer.keys()]))) {
    const found = offers.flatMap((offer) => offer.get(name) ?? []);
    const isWhole = !found.some(({ user }) => user && passwords.isUnreadable(user));
    if (isWhole) for (const offer of offers) offer.delete(name);
    else if (users.stored.has(name)) continue;
    const newest = [...found, users.stateOf(name)].reduce((one, other) => merge(one, other));
    const compared = ({ user }: UserState) => (isWhole ? user : withoutPasswords(user));
    // A group that only lacks a recent change counts as having the same user.
    const same = found.filter((one) => isSameUser(compared(merge(one, newest)), compared(newest)));
    if (same.length < offers.length && !users.findInitial(name)) continue;
    users.set(name, isWhole ? newest : passwords.withholdAll(newest));
  }
}

function withoutPasswords(user: StoredUser | undefined): StoredUser | undefined {
  return user && { ...user, password: '', otherPassword: undefined };
}
