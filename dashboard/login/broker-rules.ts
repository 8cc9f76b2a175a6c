/** The rules that follow from a person's grants. Servers check each call for the person against them. */
import { formatPerson } from '../../access/mod.ts';
import { deadLetterTopic, popRetryTopicV1, retryTopic, TOOLS_GROUP } from '../../protocol/mod.ts';
import type { Role } from '../api/roles.ts';
import type { Person } from './person.ts';

/** Other patterns match no topic or group, and a server would refuse them. */
const PATTERN = /^[\w%|-]{1,255}\*?$/;

type TopicsOf = (group: string) => readonly string[];

/** A viewer has the rules of a reader, because keys and properties come only with their bodies. */
export function personFieldOf(person: Person, topicsOf: TopicsOf): string {
  return formatPerson(person.name, {
    'Get,List': ['Cluster:*', `Group:${TOOLS_GROUP}`, ...resourcesOf(person, 'viewer', topicsOf)],
    All: person.hasEverywhere('admin') ? ['*'] : resourcesOf(person, 'operator', topicsOf),
  });
}

function resourcesOf(person: Person, role: Role, topicsOf: TopicsOf): string[] {
  if (person.hasEverywhere(role)) return ['Topic:*', 'Group:*'];
  const names = person.patternsOf(role).filter((name) => PATTERN.test(name));
  // Brokers take `%RETRY%group_topic` for the retry topic of a group `group_topic`.
  const popRetries = names
    .flatMap((group) => topicsOf(group).map((topic) => popRetryTopicV1(group, topic)))
    .filter((retry) => PATTERN.test(retry) && person.may(role, retry));
  return [
    ...names.flatMap((name) => [
      `Topic:${name}`,
      `Group:${name}`,
      `Topic:${deadLetterTopic(name)}`,
    ]),
    ...popRetries.map((retry) => `Group:${retry.slice(retryTopic('').length)}`),
  ];
}
