/** The members of a Raft group: voters, majorities, and which membership changes are safe. */
import type { Member } from './message.ts';

export function isVoter(members: readonly Member[], id: string): boolean {
  return members.some((member) => member.id === id && member.isLearner !== true);
}

export function votersOf(members: readonly Member[]): string[] {
  return members.filter((member) => member.isLearner !== true).map((member) => member.id);
}

/** The highest number that a majority of the voters has reached; 0 for a group without voters. */
export function reachedByMajority(
  members: readonly Member[],
  reached: (id: string) => number,
): number {
  const ascending = votersOf(members)
    .map(reached)
    .sort((one, other) => one - other);
  return ascending[Math.floor((ascending.length - 1) / 2)] ?? 0;
}

export function isMajority(members: readonly Member[], agrees: (id: string) => boolean): boolean {
  return reachedByMajority(members, (id) => (agrees(id) ? 1 : 0)) === 1;
}

/**
 * Returns why the change from `before` to `after` is not safe in one step; undefined if it is safe. The
 * old and the new majority certainly overlap only if at most one voter differs.
 */
export function refusalOfChange(
  before: readonly Member[],
  after: readonly Member[],
): string | undefined {
  if (new Set(after.map(({ id }) => id)).size !== after.length) return 'a member is named twice';
  if (votersOf(after).length === 0) return 'no voter would be left';
  const ids = new Set(votersOf([...before, ...after]));
  const differing = [...ids].filter((id) => isVoter(before, id) !== isVoter(after, id));
  if (differing.length <= 1) return undefined;
  return `only one voter can come or go at a time, not ${differing.join(', ')}`;
}

export function encodeMembers(members: readonly Member[]): Buffer {
  return Buffer.from(JSON.stringify(members));
}

/** Throws a `SyntaxError` or `RangeError` for data that is no list of members. */
export function decodeMembers(data: Buffer): readonly Member[] {
  const members: unknown = JSON.parse(data.toString());
  if (areMembers(members)) return members;
  throw new RangeError('The members of a Raft group need an id and an address each');
}

export function areMembers(value: unknown): value is readonly Member[] {
  return (
    Array.isArray(value) &&
    value.every((member: Partial<Member> | null) => {
      return typeof member?.id === 'string' && typeof member.address === 'string';
    })
  );
}
