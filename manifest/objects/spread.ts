/**
 * Spreads the pods of a set over nodes and zones, because all pods on a node or in a zone may fail
 * together. Pure.
 */
import type { BrokerSetSpec } from '../kinds/broker-set.ts';
import type { Labels } from './labels.ts';

export type SpreadConstraint = Readonly<Record<string, unknown>>;

type Spread = BrokerSetSpec['spread'];

/** For name servers, controllers and proxies, which must run even where they cannot be spread. */
export const APART: Spread = { zone: 'Preferred', host: 'Preferred' };

export interface Spreading {
  /** Selects the pods to spread if possible. */
  readonly all: Labels;
  /** Selects the pods that `Required` keeps apart; by default `all`. */
  readonly group?: Labels;
}

/**
 * `Preferred` spreads all pods if possible. `Required` also keeps the pods of a group apart: a pod
 * waits if that is impossible. Between groups it stays a preference, because otherwise groups could
 * not start on a small cluster.
 */
export function spreadConstraints(
  { zone, host }: Spread,
  { all, group = all }: Spreading,
): SpreadConstraint[] {
  const wanted = [
    { topologyKey: 'topology.kubernetes.io/zone', strength: zone },
    { topologyKey: 'kubernetes.io/hostname', strength: host },
  ];
  return wanted
    .filter(({ strength }) => strength !== 'Disabled')
    .flatMap(({ topologyKey, strength }) => [
      ...(strength === 'Required' ? [constraint(topologyKey, 'DoNotSchedule', group)] : []),
      constraint(topologyKey, 'ScheduleAnyway', all),
    ]);
}

function constraint(
  topologyKey: string,
  whenUnsatisfiable: 'DoNotSchedule' | 'ScheduleAnyway',
  matchLabels: Labels,
): SpreadConstraint {
  return { maxSkew: 1, topologyKey, whenUnsatisfiable, labelSelector: { matchLabels } };
}
