/** Pure functions that choose the backups for a restore, or explain why no backup fits. */
import { StoreError } from '../../../store/mod.ts';
import { parseTime, showTime } from '../../storing/times.ts';
import type { Backup } from './catalog.ts';
import { findSpan, type Span, windowsOf } from './coverage.ts';

const DAY_MS = 86_400_000;
const INDEX = /\d+$/;

/** The values of the restore options. An empty string means that an option is not given. */
export interface Wish {
  readonly cluster: string;
  readonly id: string;
  readonly group: string;
  readonly until: string;
  /** The groups in this broker's set, as far as the caller knows them. */
  readonly setGroups: readonly string[];
}

export interface Chosen extends Span {
  /** Messages are restored up to and including this store time. */
  readonly untilMs: number;
  /** The cluster's other groups that had a backup by `untilMs`. Excludes `group` and `setGroups`. */
  readonly otherGroups: readonly string[];
}

/** `all` are the backups of all clusters named `wish.cluster`. Throws a `StoreError`. */
export function choose(all: readonly Backup[], wish: Wish): Chosen {
  const untilMs = parseTime(wish.until);
  if (wish.until !== '' && untilMs === undefined) {
    throw refusal(`"${wish.until}" is no time, expected one such as 2030-01-31T12:00:00Z`);
  }
  const backups = ofOneGroup(all, wish);
  requireSameLog(backups, wish);
  const span = findSpan(backups, untilMs);
  if (span === undefined) {
    throw refusal(`the backups do not cover ${wish.until}, only ${showWindows(backups)}`);
  }
  const named = new Set([wish.group, ...wish.setGroups]);
  const others = all.filter(({ id, group }) => id === span.base.id && !named.has(group));
  const existing = [...Map.groupBy(others, ({ group }) => group)].filter(
    ([, [first]]) => untilMs === undefined || (first?.timeMs ?? 0) <= untilMs,
  );
  requireWholeSet(all, wish, span.base);
  const otherGroups = existing.map(([group]) => group).sort();
  return { ...span, untilMs: untilMs ?? span.top.timeMs, otherGroups };
}

function ofOneGroup(all: readonly Backup[], wish: Wish): Backup[] {
  const { cluster, id, group } = wish;
  if (all.length === 0) {
    throw refusal(`there is no backup of a cluster "${cluster}". Check its name and the prefix`);
  }
  requireGroupOfSet(all, wish);
  const ofGroup = all.filter((backup) => backup.group === group);
  if (ofGroup.length === 0) {
    const groups = [...new Set(all.map((backup) => backup.group))].sort().join(', ');
    throw refusal(`there is no backup of it, only of ${groups}`);
  }
  const byId = Map.groupBy(ofGroup, (backup) => backup.id);
  const found = id === '' && byId.size === 1 ? ofGroup : byId.get(id);
  if (found !== undefined) return found;
  const each = Array.from(byId, ([one, backups]) => `${one} (${showWindows(backups)})`);
  throw refusal(`name the id of one of the clusters "${cluster}": ${each.join(', ')}`);
}

/**
 * Finds the last *restart*: a backup (`top`) that does not continue the previous backup (`base`),
 * although their log offsets overlap. Returns undefined if `wish.until` is set. Throws a `StoreError`.
 */
export function findRestart(all: readonly Backup[], wish: Wish): Span | undefined {
  if (wish.until !== '') return undefined;
  const backups = ofOneGroup(all, wish);
  for (const top of backups.filter(({ followsMs }) => followsMs === 0).reverse()) {
    // Look for a strictly older backup, because two backups of the same moment are not a restart.
    const base = backups.findLast(({ timeMs }) => timeMs < top.timeMs);
    if (base !== undefined && top.start < base.end) return { base, top };
  }
  return undefined;
}

/** Throws if the last backup lacks older messages because a new log began, as after a lost disk. */
function requireSameLog(backups: readonly Backup[], wish: Wish): void {
  const restart = findRestart(backups, wish)?.top;
  if (restart === undefined) return;
  throw refusal(
    `the backups from ${showTime(restart.timeMs)} on may lack earlier messages, as after a lost disk. Name a time with \`until\`: ${showWindows(backups)}`,
  );
}

/** Throws if the new broker set lacks a group of the original, and so would lack messages. */
function requireWholeSet(all: readonly Backup[], wish: Wish, base: Backup): void {
  if (wish.setGroups.length === 0) return;
  const groups = groupsOfSet(all, wish, base);
  if (groups.every((group) => group === wish.group || wish.setGroups.includes(group))) return;
  throw refusal(`other groups have to be restored with it. ${showSet(groups)}`);
}

/** Throws if the original set had other groups, but not this one. */
function requireGroupOfSet(all: readonly Backup[], wish: Wish): void {
  const ofSet = all.filter(
    ({ id, group }) => isSameSet(group, wish.group) && id === (wish.id || id),
  );
  const base = ofSet.findLast(({ timeMs }) => timeMs <= (parseTime(wish.until) ?? timeMs));
  if (wish.setGroups.length === 0 || base === undefined) return;
  if (ofSet.some(({ id, group }) => id !== base.id || group === wish.group)) return;
  throw refusal(`there is no backup of it. ${showSet(groupsOfSet(all, wish, base))}`);
}

/**
 * The groups that the set had at the time of `base`. A group whose backups ended earlier may have been
 * removed, and would bring back deleted users and consumed messages. Or it was only down. So a restore of
 * the last backups takes it if it is less than a day behind.
 */
function groupsOfSet(all: readonly Backup[], { until }: Wish, base: Backup): string[] {
  const untilMs = parseTime(until);
  const sinceMs = Math.min(base.followsMs, untilMs ?? base.timeMs - DAY_MS);
  const ofSet = all.filter(({ id, group }) => id === base.id && isSameSet(group, base.group));
  return [...Map.groupBy(ofSet, ({ group }) => group)]
    .filter(([, backups]) => backups.some(({ timeMs }) => timeMs <= (untilMs ?? timeMs)))
    .filter(([, backups]) => backups.some(({ timeMs }) => timeMs > sinceMs))
    .map(([group]) => group);
}

function isSameSet(one: string, other: string): boolean {
  return one.replace(INDEX, '') === other.replace(INDEX, '');
}

/** The operator reads this sentence at the end of a refusal, and starts these groups. */
function showSet(groups: readonly string[]): string {
  const indexes = groups.map((group) => Number(INDEX.exec(group)?.[0])).sort((a, b) => a - b);
  return `The groups of its set are ${indexes.join(', ')}`;
}

function showWindows(backups: readonly Backup[]): string {
  const each = windowsOf(backups).map(({ fromMs, untilMs }) =>
    fromMs === untilMs ? showTime(fromMs) : `${showTime(fromMs)} to ${showTime(untilMs)}`,
  );
  return each.join(' and ');
}

function refusal(reason: string): StoreError {
  return new StoreError('Backup', reason);
}
