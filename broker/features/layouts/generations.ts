/**
 * Pure functions on the generations of a topic's layout. A generation lists the queues that keys go to.
 * Each broker group keeps all generations that it has heard of, sorted by version, and uses the newest.
 * So the groups agree without a leader, in whatever order they hear of them.
 *
 * A generation without groups means that the topic has no layout, because a broker of it keeps none.
 */
import type {
  GroupQueues,
  LayoutEntry,
  LayoutNews,
  ValueLoss,
} from '../../../protocol/bodies/mod.ts';
import { countQueues, crc32, type KeyQueue } from '../../../protocol/mod.ts';

export type Generation = LayoutEntry['generations'][number];
export type Groups = readonly GroupQueues[];

export const NO_ENTRY: LayoutEntry = { generations: [], keptFrom: 0, settled: 0 };
/** With so many generations, a further change waits. From half of it on, read ones are dropped. */
export const GENERATIONS_MAX = 64;

/** The lower part of a version is a checksum, so that equal proposals of one second are one generation. */
const CHECKSUMS = 2 ** 21;

export function versionOf({ generations }: LayoutNews): number {
  return generations.at(-1)?.version ?? 0;
}

export function groupsOf({ generations }: LayoutNews): Groups {
  return generations.at(-1)?.groups ?? [];
}

export function newsOf({ generations, keptFrom, moved, settled }: LayoutEntry): LayoutNews {
  const shared = generations.map(({ groups, loss, version }) => ({ groups, loss, version }));
  return { generations: shared, keptFrom, moved, settled };
}

export function propose(
  entry: LayoutEntry,
  groups: Groups,
  wallMs: number,
  loss?: ValueLoss,
): LayoutNews {
  const second = Math.max(Math.floor(wallMs / 1000), secondOf(versionOf(entry)) + 1);
  const bytes = Buffer.from(showGroups(groups) + (loss ? `/${loss.brokerName}:${loss.after}` : ''));
  const version = second * CHECKSUMS + ((crc32(bytes, 0, bytes.length) >>> 0) % CHECKSUMS);
  return { ...NO_ENTRY, generations: [{ groups, loss, version }] };
}

/** A generation with this version was proposed before the result, by the clock of its proposer. */
export function proposedBeforeMs(version: number): number {
  return (secondOf(version) + 1) * 1000;
}

/**
 * Returns `entry` itself if `news` adds nothing. A generation that is newer than all own ones begins at
 * `ends`, the present ends of the own queues. An older one has no messages here.
 */
export function merge(entry: LayoutEntry, news: LayoutNews, ends: readonly number[]): LayoutEntry {
  const keptFrom = Math.max(entry.keptFrom, news.keptFrom);
  const settled = Math.max(entry.settled, news.settled);
  const moved = (news.moved ?? 0) > (entry.moved ?? 0) ? news.moved : entry.moved;
  const own = entry.generations;
  const added = news.generations
    .filter(({ version }) => version >= keptFrom && !own.some((it) => it.version === version))
    .map((one) => {
      const newer = own.find((it) => it.version > one.version);
      return newer ? { ...one, starts: newer.starts, isLate: true } : { ...one, starts: ends };
    });
  const isSame = keptFrom === entry.keptFrom && settled === entry.settled && moved === entry.moved;
  if (added.length === 0 && isSame) return entry;
  const generations = [...own.filter(({ version }) => version >= keptFrom), ...added].sort(
    (one, other) => one.version - other.version,
  );
  return { ...entry, generations, keptFrom, moved, settled };
}

/**
 * For a group that has missed `news`, and has stored keys by its old layout from `ends` on. These messages
 * become the newest generation. So they follow those of the other groups, and move on like any others.
 */
export function mergeMissed(
  entry: LayoutEntry,
  news: LayoutNews,
  ends: readonly number[],
  wallMs: number,
): LayoutEntry {
  const merged = merge(entry, news, ends);
  return merge(merged, propose(merged, groupsOf(entry), wallMs), ends);
}

/** Returns `entry` itself unless the log has lost messages from before the start of a generation. */
export function fitToEnds(entry: LayoutEntry, ends: readonly number[]): LayoutEntry {
  const isAhead = (start: number, queueId: number): boolean => start > (ends[queueId] ?? start);
  if (!entry.generations.some(({ starts }) => starts.some(isAhead))) return entry;
  const generations = entry.generations.map((one) => ({
    ...one,
    starts: one.starts.map((start, queueId) => Math.min(start, ends[queueId] ?? start)),
  }));
  return { ...entry, generations };
}

/** A reader at `offset` has passed the messages of all generations below the result. */
export function versionAt({ generations }: LayoutEntry, queueId: number, offset: number): number {
  const reached = generations.findLast(({ starts }) => (starts[queueId] ?? 0) <= offset);
  return (reached ?? generations[0])?.version ?? 0;
}

/** The place of a queue among those of all groups; undefined if no key goes to it. */
export function findIndex(groups: Groups, { brokerName, queueId }: KeyQueue): number | undefined {
  const at = groups.findIndex((group) => group.brokerName === brokerName);
  if (queueId >= (groups[at]?.queues ?? 0)) return undefined;
  return countQueues(groups.slice(0, at)) + queueId;
}

/**
 * The other queues in which the keys of `queue` may have been while the layout was `former`. The hash
 * moves a key only to an added index, or away from a removed one.
 */
export function listSources(queue: KeyQueue, groups: Groups, former: Groups): KeyQueue[] {
  const index = findIndex(groups, queue);
  if (index === undefined) return [];
  const isAdded = index >= countQueues(former);
  const firstRemoved = countQueues(groups);
  return former
    .flatMap(({ brokerName, queues }) =>
      Array.from({ length: queues }, (_, queueId) => ({ brokerName, queueId })),
    )
    .filter((_, at) => isAdded || at === index || at >= firstRemoved)
    .filter((source) => !isSameQueue(source, queue));
}

export function isSameQueue(one: KeyQueue, other: KeyQueue): boolean {
  return one.brokerName === other.brokerName && one.queueId === other.queueId;
}

/** The broker groups of the generations from `version` on. */
export function namesFrom({ generations }: LayoutEntry, version: number): Set<string> {
  const groups = generations.filter((it) => it.version >= version).flatMap((it) => it.groups);
  return new Set(groups.map(({ brokerName }) => brokerName));
}

/** The layout in which each group has as many queues as it wishes. */
export function groupsFor(wishes: ReadonlyMap<string, number>): Groups {
  return Array.from(wishes, ([brokerName, queues]) => ({ brokerName, queues }))
    .filter(({ queues }) => queues > 0)
    .sort((one, other) => (one.brokerName < other.brokerName ? -1 : 1));
}

export function showGroups(groups: Groups): string {
  return groups.map(({ brokerName, queues }) => `${brokerName}:${queues}`).join(';');
}

function secondOf(version: number): number {
  return Math.floor(version / CHECKSUMS);
}
