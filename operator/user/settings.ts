/** What a `User` should be on every broker, and how a broker's user differs. Pure. */
import type { StoredUser } from '../../client/mod.ts';
import { limitsOf, type User } from '../../manifest/mod.ts';
import type { Passwords } from '../secrets/passwords.ts';
import type { Membership } from './membership.ts';

export function settingsOf(
  { spec }: User,
  { password, otherPassword }: Passwords,
  { entries, tenant = '' }: Membership,
): StoredUser {
  const limits = limitsOf(spec.quota);
  return {
    password,
    otherPassword,
    quota: limits.length === 0 ? undefined : Object.fromEntries(limits),
    tenant,
    isTenantAdmin: spec.type === 'TenantAdmin' && tenant !== '',
    userType: spec.type === 'Super' ? 'Super' : 'Normal',
    userStatus: spec.enabled ? 'enable' : 'disable',
    policies: entries.length === 0 ? [] : [{ policyType: 'Custom', entries }],
  };
}

/** Describes each difference for a person, without a password. */
export function differences(wanted: StoredUser, is: StoredUser): string[] {
  const [wantedRules, rules] = [rulesOf(wanted), rulesOf(is)];
  const changed = [...new Set([...wantedRules.keys(), ...rules.keys()])].filter(
    (resource) => wantedRules.get(resource) !== rules.get(resource),
  );
  const more = changed.length > SHOWN_MAX ? ` and ${changed.length - SHOWN_MAX} more` : '';
  const hasPasswords =
    wanted.password === is.password && (wanted.otherPassword ?? '') === (is.otherPassword ?? '');
  return [
    ...(hasPasswords ? [] : ['the passwords differ']),
    ...Object.entries(FIELDS)
      .filter(([, textOf]) => textOf(wanted) !== textOf(is))
      .map(([field, textOf]) => `${field} is ${textOf(is)}, wanted ${textOf(wanted)}`),
    ...(wanted.userStatus === is.userStatus ? [] : [`it is ${is.userStatus}d`]),
    ...(changed.length === 0
      ? []
      : [`the rules for ${changed.slice(0, SHOWN_MAX).join(', ')}${more} differ`]),
  ];
}

const SHOWN_MAX = 5;

const FIELDS: Readonly<Record<string, (user: StoredUser) => string>> = {
  type: ({ isTenantAdmin, userType }) => (isTenantAdmin ? 'TenantAdmin' : userType),
  tenant: ({ tenant }) => tenant || 'not set',
  quota: quotaOf,
};

function quotaOf({ quota }: StoredUser): string {
  const limits = limitsOf(quota).map((limit) => limit.join('='));
  return limits.join(',') || 'not set';
}

/** The text of each rule, by its resource. */
function rulesOf({ policies }: StoredUser): Map<string, string> {
  return new Map(
    policies.flatMap(({ policyType, entries }) =>
      entries.map(({ resource, actions, decision, sourceIps = [] }) => [
        policyType === 'Default' ? `${resource} (default)` : resource,
        JSON.stringify([[...new Set(actions)].sort(), decision, sourceIps]),
      ]),
    ),
  );
}
