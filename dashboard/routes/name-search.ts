/** Finds topics, groups, brokers and group members by a part of their names. */

import type { Shape } from '../../admin/shapes/mod.ts';
import type { searchHits } from '../api/answers/cluster.ts';
import { gather, liveMasters } from '../state/masters.ts';
import type { Call } from './route.ts';

const HITS_MAX = 6;
/** Client ids have an `@`, and often begin with an IP address. */
const CLIENT_ID = /@|^\d+\.\d/;
/** Maximum number of groups whose members are searched. Each group needs its own request. */
const GROUPS_MAX = 2000;
const MEMBERS_KEEP_MS = 15_000;

type Hit = Shape<typeof searchHits>['hits'][number];

export async function searchNames(call: Call, text: string): Promise<Hit[]> {
  const { snapshot, topology } = call.collector;
  const part = text.toLowerCase();
  const mayView = (name: string): boolean => call.person.may('viewer', name);
  const groups = snapshot.groups.search(text, ({ group }) => mayView(group), HITS_MAX);
  const topics = snapshot.topics.search(
    text,
    ({ kind, topic }) =>
      call.person.mayUse('viewer', topic, 'Get') &&
      (kind === 'normal' || (kind !== 'system' ? part.startsWith('%') : topic === text)),
    HITS_MAX,
  );
  const brokers = topology.brokerGroups.flatMap(({ brokerName: name, replicas }): Hit[] => {
    const detail = replicas.find(({ address }) => address.startsWith(part))?.address ?? null;
    const isHit = detail !== null || name.toLowerCase().includes(part);
    return isHit ? [{ type: 'brokerGroup', name, detail }] : [];
  });
  const members = CLIENT_ID.test(text)
    ? await call.reads.read(['members'], MEMBERS_KEEP_MS, () => readMembers(call))
    : [];
  const hits: Hit[] = [
    ...groups.map(({ group }): Hit => ({ type: 'group', name: group, detail: null })),
    ...topics.map(({ topic }): Hit => ({ type: 'topic', name: topic, detail: null })),
    ...brokers.slice(0, call.person.isConfined ? 0 : HITS_MAX),
    ...members.filter(({ detail }) => detail?.toLowerCase().includes(part)).slice(0, HITS_MAX),
  ];
  return hits.toSorted((left, right) => Number(right.name === text) - Number(left.name === text));
}

async function readMembers({ collector, connection, person }: Call): Promise<Hit[]> {
  const groups = collector.snapshot.groups.rows.filter(
    ({ group, members }) => members !== 0 && person.may('viewer', group),
  );
  const { rows } = await gather(
    liveMasters(connection, collector.topology),
    async ({ address }) => {
      const hits: Hit[] = [];
      for (const { group: name } of groups.slice(0, GROUPS_MAX)) {
        const { members = [] } = (await connection.direct.findMembers(address, name)) ?? {};
        for (const { clientId } of members) hits.push({ type: 'member', name, detail: clientId });
      }
      return hits;
    },
  );
  return [...new Map(rows.map((hit) => [`${hit.name} ${hit.detail}`, hit])).values()];
}
