/** Checks that a person has the role that a route needs, for the topic and group in the request. */

import { ApiError } from '../api/api-error.ts';
import type { Person } from '../login/person.ts';
import type { Route } from './route.ts';

export function authorize(
  person: Person,
  {
    role,
    isClusterWide,
    isForTenants,
    granted,
  }: Pick<Route, 'role' | 'isClusterWide' | 'isForTenants' | 'granted'>,
  input: Readonly<Record<string, unknown>>,
): void {
  if (!person.has(role)) throw new ApiError('Forbidden', `This needs the role ${role}`);
  const isOfTenant = isForTenants === true && person.tenantsOf(role).length > 0;
  if (isClusterWide === true && !isOfTenant && !person.hasEverywhere(role)) {
    throw new ApiError('Forbidden', `This needs the role ${role} for all names`);
  }
  const uses = { topic: granted, group: undefined, liteParent: 'Sub' } as const;
  for (const [field, use] of Object.entries(uses)) {
    const name = input[field];
    if (typeof name !== 'string' || person.mayUse(role, name, use)) continue;
    throw new ApiError('Forbidden', `This needs the role ${role} for the ${field} "${name}"`);
  }
}
