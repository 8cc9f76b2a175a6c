/** The role of a site, from the roles of its broker groups. Pure. */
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
