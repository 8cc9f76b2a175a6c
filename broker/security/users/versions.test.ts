import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ConfiguredUsers } from '../../../network/access/mod.ts';
import type { StoredUser, UserState } from '../../../protocol/bodies/mod.ts';
import { KeyFile } from '../keys/key-file.ts';
import { PasswordKeys } from '../keys/password-keys.ts';
import { StoredPasswords } from './stored-passwords.ts';
import { Users } from './users.ts';
import { afterChange, isSameUser, merge } from './versions.ts';

const NONE: UserState = { deleted: 0 };
const PLAIN: StoredUser = { password: 'p', policies: [], userStatus: 'enable', userType: 'Normal' };
const rule = (resource: string) => ({
  policies: [
    { policyType: 'Custom', entries: [{ resource, actions: ['Pub'], decision: 'Allow' }] },
  ],
});
/** Without changes, it deletes the user. */
const change = (state: UserState, nowMs: number, changes?: Partial<StoredUser>) =>
  afterChange(state, changes && { ...PLAIN, ...state.user, ...changes }, [], nowMs);
const first = change(NONE, 10, rule('*'));

test('changes of different parts in groups that were apart are all kept', () => {
  const merged = merge(change(first, 30, { password: 'q' }), change(first, 20, { policies: [] }));
  expect(merged.user).toMatchObject({ password: 'q', policies: [] });
});

test('a later change of a deleted user neither brings it back nor reaches a new one of its name', () => {
  const [deleted, stale] = [change(first, 0), change(first, 99, rule('Topic:a'))];
  expect(merge(stale, deleted).user).toBeUndefined();
  expect(merge(change(deleted, 0, {}), stale).user).toMatchObject(PLAIN);
});

test('creating a user elsewhere replaces both passwords of an older user of its name', () => {
  const older = { deleted: 0, user: { ...PLAIN, otherPassword: 'o' } };
  const { user } = merge(older, change(NONE, 1, { password: 'q' }));
  expect([user?.password, user?.otherPassword]).toEqual(['q', undefined]);
});

test('a group that knows no tenants takes no user out of its tenant', () => {
  const member = change(first, 20, { tenant: 'shop' });
  const older = { ...member, user: { ...PLAIN, ...member.user, tenant: undefined } };
  expect([merge(member, older), merge(older, member)].map(({ user }) => user?.tenant)).toEqual([
    'shop',
    'shop',
  ]);
  expect(merge(member, change(member, 30, { tenant: undefined })).user?.tenant).toBeUndefined();
});

test('three groups agree after any changes and merges, with any clocks', async () => {
  const changes = [
    undefined,
    { password: 'q' },
    PLAIN,
    { quota: { connections: 1 } },
    rule('*'),
    rule('Topic:a'),
  ];
  const step = fc.tuple(fc.nat(2), fc.nat(2), fc.nat(9), fc.constantFrom(...changes));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30, size: 'max' }), (steps) => {
      const states = [NONE, NONE, NONE];
      const at = (index: number) => states[index % 3] ?? NONE;
      for (const [to, from, nowMs, one] of steps) {
        states[to] = change(merge(at(to), at(from)), nowMs, one);
      }
      for (let to = 1; to < 10; to++) states[to % 3] = merge(at(to), at(to - 1));
      for (const { user } of states) {
        expect(isSameUser(user, at(0).user)).toBe(true);
        expect(user === undefined || Object.keys(PLAIN).every((key) => key in user)).toBe(true);
      }
    }),
  );
});

test('only the newest deletions of users and rules are kept', () => {
  const passwords = new StoredPasswords(
    {} as never,
    new KeyFile({} as never, ''),
    new PasswordKeys({} as never, '', () => []),
  );
  const users = new Users({} as ConfiguredUsers, passwords);
  for (let deleted = 1; deleted <= 10_001; deleted++) users.set(`u${deleted}`, { deleted });
  expect([users.stateOf('u1').deleted, users.stateOf('u2').deleted]).toEqual([0, 2]);
  let state = change(NONE, 0, {});
  for (const name of 'abcd') state = change(state, 0, rule(name.repeat(200_000)));
  const parts = [...(state.user?.versions?.keys() ?? [])].filter((part) => part.includes(' '));
  expect(parts.map((part) => part.at(-1))).toEqual(['b', 'c', 'd']);
});
