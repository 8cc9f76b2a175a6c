/** The rates and the lag of each tenant's topics and groups. */

import type { GroupRow, Tables, TopicRow } from '../../admin/mod.ts';
import { indexOwners } from '../../network/access/mod.ts';
import type { TenantInfo } from '../../protocol/bodies/mod.ts';
import { type Figures, sumOf } from './history.ts';

export function totalsByTenant(
  tables: Tables,
  tenants: readonly TenantInfo[],
): Map<string, Figures> {
  if (tenants.length === 0) return new Map();
  const findOwner = indexOwners(tenants);
  const topics = Map.groupBy(tables.topics, ({ topic }) => findOwner(topic));
  const groups = Map.groupBy(tables.groups, ({ group }) => findOwner(group));
  return new Map(tenants.map((one) => [one.name, totalsOf(topics.get(one), groups.get(one))]));
}

export function totalsOf(topics: readonly TopicRow[] = [], groups: readonly GroupRow[] = []) {
  const normal = topics.filter(({ kind }) => kind === 'normal');
  return {
    inPerSecond: sumOf(normal.map((row) => row.inPerSecond)),
    outPerSecond: sumOf(normal.map((row) => row.outPerSecond)),
    lag: sumOf(groups.map((row) => row.lag)),
  };
}
