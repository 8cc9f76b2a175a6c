/**
 * Computes the site status of a cluster with two sites, and which role change is due (ADR 66). Pure.
 *
 * Invariants:
 * - An operator only takes the primary role for its own site. It never gives the role away.
 * - `generation` in the status rises whenever a group of this site gives up the role. It skips the
 *   value in the spec, so the two are equal only after somebody has edited the spec again.
 * - A promotion's name is derived from each group's election and log, so an approval of that name never
 *   applies to a later promotion.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  hashText,
  SITE_TEXT_MAX,
  type SiteSpec,
  type SiteStatus,
  type StatedCondition,
} from '../../../manifest/mod.ts';
import type { SiteGroup } from '../../admin/mod.ts';
import { timeText } from '../../kube/mod.ts';
import { findSiteRole, ROLES } from '../../workloads/site/roles.ts';

const RENEW_MS = 30_000;

export interface SiteFacts {
  readonly spec: SiteSpec;
  readonly uid: string;
  readonly before: SiteStatus | undefined;
  /** Includes the groups that only the other site has. */
  readonly groups: readonly SiteGroup[];
  /** Groups that are not open yet. A group that returns with old claims still has its former role. */
  readonly unopened: ReadonlySet<string>;
  /** Whether this cluster has no group yet, while the other site already has messages. */
  readonly isSecond: boolean;
  readonly nowMs: number;
}

export function siteStatusOf(facts: SiteFacts): SiteStatus {
  const { spec, before, groups, nowMs } = facts;
  const known = new Map(before?.groups?.map(({ name, generation }) => [name, generation]));
  const shown: NonNullable<SiteStatus['groups']> = groups.map(
    ({ brokerName: name, role, elected }) => {
      // A new standby has no generation until it has connected to its primary.
      const own = role === 'standby' ? elected?.generation || undefined : elected?.generation;
      return defined({ name, role: ROLES[role], generation: own ?? known.get(name) });
    },
  );
  const hasGivenUp = shown.some(
    ({ name, generation = 0 }) => generation > (known.get(name) ?? Infinity),
  );
  const least = (before?.generation ?? 0) + (hasGivenUp ? 2 : 0);
  const next = shown.reduce((most, { generation = 0 }) => Math.max(most, generation), least);
  const isForetold = next !== before?.generation && next === spec.generation;
  const standing = { role: roleOf(facts), generation: isForetold ? next + 2 : next };
  return {
    ...standing,
    ...defined({
      message: explain(spec, standing),
      promotion: promotionOf(facts),
      mixedSince: standing.role === 'Mixed' ? (before?.mixedSince ?? timeText(nowMs)) : undefined,
      ...figuresOf(groups),
    }),
    checkedAt: timeText(nowMs),
    groups: shown,
  };
}

/** Whether to switch over. Also true if this site is primary but one of its groups is a standby. */
export function isSwitchoverDue(spec: SiteSpec, status: SiteStatus): boolean {
  const isWanted = status.role === 'Primary' || isRequested(spec, status);
  return isWanted && (status.groups ?? []).some(({ role }) => role === 'Standby');
}

/** The groups that neither take messages nor copy them. All other groups can switch without loss. */
export function findStranded(groups: readonly SiteGroup[]): SiteGroup[] {
  return groups.filter(
    ({ role, elected }) =>
      (role === 'standby' || role === 'waiting') && elected?.problem !== undefined,
  );
}

/** Returns `before` if it is recent and only counters have changed. This avoids constant writes. */
export function withFewWrites(now: SiteStatus, before: SiteStatus | undefined): SiteStatus {
  if (before === undefined) return now;
  const isRecent = Math.abs(Date.parse(now.checkedAt) - Date.parse(before.checkedAt)) < RENEW_MS;
  return isRecent && isDeepStrictEqual(essenceOf(now), essenceOf(before)) ? before : now;
}

export function siteConditions(status: SiteStatus | undefined): StatedCondition[] {
  if (status === undefined) return [];
  const type = 'StandbyReady';
  const { obstacles: message } = status;
  return message === undefined
    ? [{ type, status: 'True', reason: 'CanTakeOver', message: 'the standby could take over now' }]
    : [{ type, status: 'False', reason: 'CannotTakeOver', message }];
}

function roleOf({ spec, before, groups, unopened, isSecond }: SiteFacts): SiteStatus['role'] {
  if (isSecond) return 'Standby';
  const opened = groups.filter(({ brokerName }) => !unopened.has(brokerName));
  const deciding = opened.length > 0 ? opened : groups;
  const first = spec.primary === spec.name ? 'Primary' : 'Standby';
  return findSiteRole(deciding.map(({ role }) => ROLES[role])) ?? before?.role ?? first;
}

type Standing = Pick<SiteStatus, 'role' | 'generation'>;

function isRequested(spec: SiteSpec, { generation }: Standing): boolean {
  return spec.primary === spec.name && spec.generation === generation;
}

function explain(spec: SiteSpec, standing: Standing): string | undefined {
  const { name, other, primary } = spec;
  const { role, generation } = standing;
  if (role === 'Waiting') {
    return `${name} takes no messages until ${other.name} answers, or a promotion is approved`;
  }
  if (role === 'Primary') {
    return primary === name
      ? undefined
      : `${name} is the primary. To keep it so, set site.primary to ${name} here. Only if ${other.name} is to take over, set site.primary and site.generation there`;
  }
  if (isRequested(spec, standing)) return `${name} takes over as soon as nothing is in the way`;
  if (role === 'Standby' && primary !== name) return undefined;
  const some = role === 'Mixed' ? ' of some groups' : '';
  return `${other.name} is the primary${some}. To switch over, set site.primary to ${name} and site.generation to ${generation}`;
}

function figuresOf(groups: readonly SiteGroup[]) {
  if (groups.length === 0) return { obstacles: 'no broker group runs yet' };
  const oldestMs = groups.reduce((ms, one) => Math.min(ms, one.completeUntilMs ?? 0), Infinity);
  const behind = groups.flatMap(({ behindBytes }) => behindBytes ?? []);
  return {
    completeUntil: oldestMs === 0 ? undefined : timeText(oldestMs),
    behindBytes:
      behind.length < groups.length ? undefined : behind.reduce((sum, bytes) => sum + bytes),
    missed: linesOf(groups, ({ elected }) => {
      const { missed } = elected ?? {};
      return (
        missed &&
        `${missed.bytes} bytes from ${timeText(missed.fromMs)} to ${timeText(missed.untilMs)}`
      );
    }),
    lostMessages: groups.reduce((sum, { lostMessages = 0 }) => sum + lostMessages, 0) || undefined,
    twoPrimaries: linesOf(groups, findTwoPrimaries),
    obstacles: linesOf(
      groups,
      (group) =>
        findTwoPrimaries(group) ?? [...group.obstacles, ...(group.differences ?? [])].join('; '),
    ),
  };
}

/** Reports two primaries. Hides the brokers' own message, which would advise emptying a store. */
function findTwoPrimaries({ elected }: SiteGroup): string | undefined {
  if (elected?.peerAddress === undefined || elected.peer?.isPrimary !== true) return undefined;
  // Two primaries are normal right after a promotion, because one of them is about to step down.
  const isSo = elected.own.isPrimary && elected.problem !== undefined;
  return isSo ? 'both sites began as the primary' : undefined;
}

function promotionOf({ groups, spec, uid }: SiteFacts): SiteStatus['promotion'] {
  const stranded = findStranded(groups);
  if (stranded.length === 0) return undefined;
  const affected = [...groups.filter(({ role }) => role === 'unknown'), ...stranded];
  const states = affected.map(({ brokerName, role, elected }) => [
    brokerName,
    role,
    elected?.own.epoch,
    elected?.own.logEnd,
  ]);
  return {
    loses: linesOf(affected, (group) => lossOf(group, spec.other.name)) ?? '',
    approve: `promote-${spec.name.slice(0, 30)}-${hashText(JSON.stringify([uid, states]))}`,
  };
}

function lossOf({ role, completeUntilMs, elected }: SiteGroup, other: string): string {
  if (role === 'unknown') return 'it is not promoted, because no elected broker answers here';
  if (elected?.peerAddress !== undefined && elected.peer?.logEnd !== 0) {
    return `all that only ${other} has, although it answers: see the obstacles`;
  }
  if (role === 'waiting') {
    return `nothing, unless ${other} was promoted; then what this site takes from now on`;
  }
  return completeUntilMs === undefined
    ? `perhaps all that ${other} has acknowledged: there is no complete copy here`
    : `what ${other} has acknowledged since ${timeText(completeUntilMs)}`;
}

function linesOf(
  groups: readonly SiteGroup[],
  say: (group: SiteGroup) => string | undefined,
): string | undefined {
  const lines = Array.from(Map.groupBy(groups, say), ([line, same]) =>
    line ? `${same.map(({ brokerName }) => brokerName).join(', ')}: ${line}` : [],
  );
  const text = lines.flat().join('\n');
  return text.length > SITE_TEXT_MAX ? `${text.slice(0, SITE_TEXT_MAX - 1)}…` : text || undefined;
}

function essenceOf(status: SiteStatus): unknown[] {
  const {
    role,
    generation,
    groups = [],
    newGroups = [],
    promotion,
    message,
    missed,
    obstacles,
  } = status;
  const words = [message, missed, obstacles].map((text) => text?.replaceAll(/\d+/g, ''));
  return [role, generation, groups, newGroups, promotion, words, status.lostMessages];
}

type Defined<T> = { [Key in keyof T]: Exclude<T[Key], undefined> };

function defined<T extends object>(fields: T): Defined<T> {
  return Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value !== undefined),
  ) as Defined<T>;
}
