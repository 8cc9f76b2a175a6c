/** Checks that a person has the role of a route, also for the topic and group that a request names. */

import { ApiError } from '../api/api-error.ts';
import type { Person } from '../login/person.ts';
import type { Route } from './route.ts';

export function authorize(
  person: Person,
  { role, isClusterWide }: Pick<Route, 'role' | 'isClusterWide'>,
  input: Readonly<Record<string, unknown>>,
): void {
  if (!person.has(role)) throw new ApiError('Forbidden', `This needs the role ${role}`);
  if (isClusterWide === true && !person.hasEverywhere(role)) {
    throw new ApiError('Forbidden', `This needs the role ${role} for all names`);
  }
  for (const field of ['topic', 'group', 'liteParent']) {
    const name = input[field];
    if (typeof name !== 'string' || person.may(role, name)) continue;
    throw new ApiError('Forbidden', `This needs the role ${role} for the ${field} "${name}"`);
  }
}
