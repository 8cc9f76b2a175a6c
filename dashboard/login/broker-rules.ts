/**
 * Derives access rules from a person's grants. Servers check each call made for the person against
 * these rules. Retry topics need no rules, because servers know which group they belong to.
 */
import { formatPerson } from '../../network/access/mod.ts';
import { deadLetterTopic, TOOLS_GROUP } from '../../protocol/mod.ts';
import type { Role, TopicUse } from '../api/roles.ts';
import type { Person } from './person.ts';

/** Only patterns of this form are sent to servers. Other patterns match no name and are refused. */
const PATTERN = /^[\w%|-]{1,255}\*?$/;
/**
 * Maximum total length of the granted topic names for each `TopicUse`. Other tenants choose these
 * names, and servers refuse a field that is too long.
 */
const GRANTED_LENGTH_MAX = 50_000;

/**
 * Builds the request field with the person's name and rules. A viewer gets the rules of a reader,
 * because brokers return keys and properties only together with bodies. The field also names one tenant
 * that the person administers: `wanted` if possible, otherwise the first.
 */
export function personFieldOf(person: Person, wanted?: string): string {
  const tenants = person.hasEverywhere('admin') ? [] : person.tenantsOf('admin');
  const allowed = {
    'Get,List': ['Cluster:*', `Group:${TOOLS_GROUP}`, ...resourcesOf(person, 'viewer')],
    All: person.hasEverywhere('admin') ? ['*'] : resourcesOf(person, 'operator'),
    ...grantedRules(person, 'viewer', 'Get'),
    ...grantedRules(person, 'operator', 'Sub'),
    ...grantedRules(person, 'operator', 'Pub'),
  };
  return formatPerson(person.name, allowed, tenants.find((one) => one === wanted) ?? tenants[0]);
}

function resourcesOf(person: Person, role: Role): string[] {
  if (person.hasEverywhere(role)) return ['Topic:*', 'Group:*'];
  const names = person.patternsOf(role).filter((name) => PATTERN.test(name));
  return names.flatMap((name) => [
    `Topic:${name}`,
    `Group:${name}`,
    `Topic:${deadLetterTopic(name)}`,
  ]);
}

function grantedRules(person: Person, role: Role, use: TopicUse): Record<string, string[]> {
  let length = 0;
  const resources = person
    .grantedTopicsOf(role, use)
    .map((topic) => `Topic:${topic}`)
    .filter((one) => (length += encodeURIComponent(one).length) <= GRANTED_LENGTH_MAX);
  return resources.length === 0 ? {} : { [use]: resources };
}
