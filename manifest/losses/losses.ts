/** What a change of a manifest would lose, by the decisions of its fields. Pure. */
import type { KindName } from '../kinds/kinds.ts';
import type { RocketMQCluster } from '../kinds/rocketmq-cluster.ts';
import { clusterDecisions, clusterLosses, componentDecisions } from './cluster.ts';
import { losingKeysOf } from './config-keys.ts';
import { type Decisions, type Loss, lossesOf, type Values } from './decision.ts';
import {
  consumerGroupDecisions,
  tenantDecisions,
  topicDecisions,
  userDecisions,
} from './entities.ts';

export const decisions: Readonly<Record<KindName, Decisions>> = {
  RocketMQCluster: clusterDecisions,
  ...componentDecisions,
  Topic: topicDecisions,
  ConsumerGroup: consumerGroupDecisions,
  User: userDecisions,
  Tenant: tenantDecisions,
};

interface Manifest {
  readonly kind: KindName;
  readonly spec: Values;
}

/** Both manifests must have their defaults. */
export function findLosses(before: Manifest, now: Manifest): Loss[] {
  const losses =
    now.kind === 'RocketMQCluster'
      ? clusterLosses(before as RocketMQCluster, now as RocketMQCluster)
      : lossesOf(decisions[now.kind], { before: before.spec, now: now.spec });
  return losses.map(({ path, message }) => ({ path: `spec.${path}`, message }));
}

/** The paths of the fields whose change or removal can be a loss. */
export function losingPathsOf(table: Decisions, prefix = ''): string[] {
  return Object.entries(table).flatMap(([name, decision]) => {
    if (typeof decision !== 'object') return decision === 'harmless' ? [] : [prefix + name];
    const inner = losingPathsOf(decision.fields, `${prefix}${name}.`);
    return decision.whenRemoved === undefined ? inner : [prefix + name, ...inner];
  });
}

/** The fields of a spec that `findLosses` needs of a former one. They have no password. */
export function losingFieldsOf({ kind, spec }: Manifest): Values {
  const names = new Set(losingPathsOf(decisions[kind]).map((path) => path.split('.', 1)[0]));
  const judged = Object.entries(spec).filter(([name]) => names.has(name));
  return { ...Object.fromEntries(judged), config: losingKeysOf(spec['config']) };
}
