/**
 * Pure functions that merge what two broker groups know about a user.
 *
 * A user consists of parts: each setting, each quota, and the rules for each resource. Each part has a
 * version, and the higher version wins. A version without a value means that the part was removed. A
 * part without a version was stored by an older broker or without authentication, and is not shared.
 */
import { isWithheld } from '../../../network/access/mod.ts';
import {
  type PolicyEntry,
  type StoredUser,
  USER_QUOTAS,
  type UserState,
} from '../../../protocol/bodies/mod.ts';

type Parts = Map<string, unknown>;

/** A part that marks the creation. The user exists if this part is newer than the user's deletion. */
const CREATED = 'created';
/** The version of a value from `initAuthenticationUser`. It never replaces a stored value. */
const INITIAL = 0;
/** Users that 0.2 has stored have the versions of these, but no values. So in a tie, a set value wins. */
const NEWER_SETTINGS = ['certificateSubject', 'isTenantAdmin', 'tenant', 'tokenSubject'] as const;
const SETTINGS = [
  'otherPassword',
  'password',
  'userStatus',
  'userType',
  ...NEWER_SETTINGS,
] as const;
/**
 * Size limit for the names of a user's removed rules. It is twice the limit for rules. Beyond it, the
 * oldest names are dropped.
 */
const REMOVED_BYTES_MAX = 512 * 1024;

/** The state after a request. `named` parts get a new version even if their values stay. */
export function afterChange(
  before: UserState,
  user: StoredUser | undefined,
  named: readonly string[],
  nowMs: number,
): UserState {
  const versions = new Map(before.user?.versions);
  // The new version exceeds all versions that this broker has seen, even if clocks differ.
  let version = Math.max(Math.floor(nowMs), before.deleted + 1);
  for (const seen of versions.values()) version = Math.max(version, seen + 1);
  if (user === undefined) return { deleted: version + 1 };
  const old = partsOf(before.user);
  const parts = partsOf(user);
  if (before.user === undefined) {
    for (const part of [CREATED, ...SETTINGS]) versions.set(part, version);
  }
  for (const part of [...old.keys(), ...parts.keys()]) {
    if (textOf(old, part) !== textOf(parts, part)) versions.set(part, version);
  }
  for (const part of named) versions.set(part, version + 1);
  return { deleted: before.deleted, user: { ...user, versions: bounded(versions, parts) } };
}

/** The state of the user of `initAuthenticationUser` before its first change. */
export function initialState(user: StoredUser): UserState {
  const versions = new Map([CREATED, ...partNames(user)].map((part) => [part, INITIAL]));
  return { deleted: 0, user: { ...user, versions } };
}

/** Returns `ours` with all parts that are newer in `theirs`. */
export function merge(ours: UserState, theirs: UserState): UserState {
  const deleted = Math.max(ours.deleted, theirs.deleted);
  const [own, other] = [ours.user, theirs.user].map((user) => afterDeletion(user, deleted));
  if (other === undefined || (own === undefined && other.versions?.has(CREATED) !== true)) {
    return { deleted, user: own };
  }
  return { deleted, user: mergeParts(own, other) };
}

function mergeParts(own: StoredUser | undefined, other: StoredUser): StoredUser {
  const parts = partsOf(own);
  const offered = partsOf(other);
  const versions = new Map(own?.versions);
  for (const [part, version] of other.versions ?? []) {
    const lead = version - (versions.get(part) ?? 0);
    const wins = lead === 0 ? winsTie(part, offered, parts) : lead > 0;
    const isAwaited = versions.has(part) && isWithheld(parts.get(part));
    const isInitial = version === INITIAL && !isAwaited;
    if (isInitial ? own !== undefined : !wins) continue;
    versions.set(part, version);
    parts.set(part, offered.get(part));
  }
  return userOf(parts, versions);
}

function winsTie(part: string, offered: Parts, own: Parts): boolean {
  const lead = Number(offered.get(part) !== undefined) - Number(own.get(part) !== undefined);
  if (lead !== 0 && NEWER_SETTINGS.some((name) => name === part)) return lead > 0;
  return textOf(offered, part) < textOf(own, part);
}

export function partNames(user: Parameters<typeof partsOf>[0]): string[] {
  return [...partsOf(user).keys()];
}

export function rulePart(policyType: string, resource: string): string {
  return `${policyType} ${resource}`;
}

/** Whether any part of the user has no version. */
export function isOlder(user: StoredUser): boolean {
  return [CREATED, ...partNames(user)].some((part) => user.versions?.has(part) !== true);
}

/** Ignores the versions of the users, and the order of their rules. */
export function isSameUser(one: StoredUser | undefined, other: StoredUser | undefined): boolean {
  const left = partsOf(one);
  const right = partsOf(other);
  const names = [...left.keys(), ...right.keys()];
  return names.every((part) => textOf(left, part) === textOf(right, part));
}

/** Whether the deletion with the version `deleted` came after the user's creation. */
export function isDeleted(user: StoredUser, deleted: number): boolean {
  return deleted > 0 && createdOf(user) <= deleted;
}

/** Applies a deletion. A later change in a group that missed the deletion does not revive the user. */
function afterDeletion(user: StoredUser | undefined, deleted: number): StoredUser | undefined {
  if (user === undefined || deleted === 0) return user;
  if (isDeleted(user, deleted)) return undefined;
  const versions = new Map([...(user.versions ?? [])].filter(([, version]) => version > deleted));
  return userOf(new Map([...partsOf(user)].filter(([part]) => versions.has(part))), versions);
}

function createdOf({ versions }: StoredUser): number {
  return versions?.get(CREATED) ?? 0;
}

function partsOf(
  user: { readonly [K in keyof StoredUser]?: StoredUser[K] | undefined } = {},
): Parts {
  const rules = new Map<string, PolicyEntry[]>();
  for (const { policyType = 'Custom', entries } of user.policies ?? []) {
    for (const { actions, decision, resource, sourceIps } of entries) {
      const part = rulePart(policyType, resource);
      if (!rules.has(part)) rules.set(part, []);
      rules.get(part)?.push({ actions, decision, resource, sourceIps });
    }
  }
  const all = [
    ...SETTINGS.map((name) => [name, user[name]] as const),
    ...USER_QUOTAS.map((name) => [name, user.quota?.[name]] as const),
    ...rules,
  ];
  return new Map<string, unknown>(all.filter(([, value]) => value !== undefined));
}

function userOf(parts: Parts, versions: Map<string, number>): StoredUser {
  const present = [...parts].filter(([, value]) => value !== undefined);
  const among = (names: readonly string[]) => present.filter(([part]) => names.includes(part));
  const rules = present.filter(([part]) => isRule(part));
  const types = new Set(rules.map(([part]) => part.slice(0, part.indexOf(' '))));
  const limits = among(USER_QUOTAS);
  return {
    ...(Object.fromEntries(among(SETTINGS)) as Pick<StoredUser, (typeof SETTINGS)[number]>),
    policies: Array.from(types, (policyType) => ({
      entries: rules.flatMap(([part, all]) =>
        part.startsWith(policyType) ? (all as PolicyEntry[]) : [],
      ),
      policyType,
    })),
    quota: limits.length === 0 ? undefined : Object.fromEntries(limits),
    versions: bounded(versions, parts),
  };
}

function bounded(versions: Map<string, number>, parts: Parts): Map<string, number> {
  const removed = [...versions].filter(([part]) => isRule(part) && parts.get(part) === undefined);
  removed.sort((one, other) => other[1] - one[1] || (one[0] < other[0] ? -1 : 1));
  let bytes = 0;
  for (const [part] of removed) {
    bytes += part.length;
    if (bytes > REMOVED_BYTES_MAX) versions.delete(part);
  }
  return versions;
}

function isRule(part: string): boolean {
  return part.includes(' ');
}

function textOf(parts: Parts, part: string): string {
  return JSON.stringify(parts.get(part) ?? '');
}
