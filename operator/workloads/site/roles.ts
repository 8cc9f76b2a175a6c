/** The role of a site, from the roles of its broker groups, and what a person has to do. Pure. */
import type { GroupSiteRole, SiteStatus } from '../../../manifest/mod.ts';
import type { SiteGroup } from '../../admin/mod.ts';

/** `single` is a broker that has no site options yet. It accepts messages, like a primary. */
export const ROLES = {
  primary: 'Primary',
  single: 'Primary',
  standby: 'Standby',
  waiting: 'Waiting',
  unknown: undefined,
} as const satisfies Record<SiteGroup['role'], GroupSiteRole | undefined>;

/** Undefined if no group answers. */
export function findSiteRole(
  roles: readonly (GroupSiteRole | undefined)[],
): SiteStatus['role'] | undefined {
  if (roles.includes('Standby')) return roles.includes('Primary') ? 'Mixed' : 'Standby';
  return (['Waiting', 'Primary'] as const).find((role) => roles.includes(role));
}

export function splitGroupName(name: string): { prefix: string; index: number } | undefined {
  const [, prefix, index] =
    /^([a-z0-9](?:[-a-z0-9]{0,38}[a-z0-9])?)-(0|[1-9]\d*)$/.exec(name) ?? [];
  return prefix === undefined || Number(index) > 127 ? undefined : { prefix, index: Number(index) };
}

// For the condition `NeedsAction`.

/** A switchover is expected to finish or fail within this time. */
const MIXED_MS_MAX = 30_000;

export const LOST_ADVICE =
  'Run `gantry admin site resend` or `discard` with the name servers of the site that keeps them';

const TWO_PRIMARIES_ADVICE =
  'Each has messages that the other lacks. Keep producers away from one site, and let consumers read what it has. Then delete its cluster and claims, and create it again with `site.primary` naming the other site';

export function neededActions(status: SiteStatus | undefined): string[] {
  if (status === undefined) return [];
  const { checkedAt, lostMessages, message, mixedSince = checkedAt, promotion, role } = status;
  const { twoPrimaries } = status;
  const staysMixed = Date.parse(checkedAt) - Date.parse(mixedSince) >= MIXED_MS_MAX;
  const isStuck = role === 'Waiting' ? promotion !== undefined : staysMixed && !twoPrimaries;
  return [
    isStuck && `${message}: see status.site`,
    twoPrimaries && `${twoPrimaries}. ${TWO_PRIMARIES_ADVICE}`,
    lostMessages && `this site keeps ${lostMessages} lost messages. ${LOST_ADVICE}`,
  ].filter((one) => typeof one === 'string');
}
