/**
 * Decides which parts of a cluster get a Service for outside clients now. Pure.
 *
 * Invariant: unless the spec allows it, no Service leads to a broker that accepts unauthenticated
 * clients. This is judged by the sets' actual specs and pods, not by the cluster's spec.
 */
import {
  activeGroups,
  type BrokerSetSpec,
  refusesStrangers as closed,
  type ExternalSpec,
  type ExternalTarget,
  externalGroup,
  externalNameServers,
  hasElections,
  type Metadata,
  meets,
} from '../../manifest/mod.ts';
import type { Condition, KubeObject } from '../kube/mod.ts';

/** A broker set as stored in the API server. If the CRD is older, defaults may be missing. */
export interface LiveSet extends KubeObject {
  readonly spec: Partial<BrokerSetSpec>;
  readonly status?: {
    readonly observedGeneration?: number;
    readonly conditions?: readonly Condition[];
    readonly groupStatus?: readonly { readonly name: string }[];
  };
}

export interface Targets {
  readonly open: readonly ExternalTarget[];
  /** Names of the sets that get no Services yet. */
  readonly held: readonly string[];
}

export interface TargetFacts {
  readonly cluster: Metadata;
  readonly external: ExternalSpec;
  readonly sets: readonly LiveSet[];
  readonly hasService: (target: ExternalTarget) => boolean;
}

export function externalTargets({ cluster, external, sets, hasService }: TargetFacts): Targets {
  const isAllowed = external.allowUnauthenticated === true;
  // A set that has Services keeps them while its pods are replaced or do not answer.
  const opened = sets.filter(
    (set) =>
      isAllowed ||
      (refusesStrangers(set) && (hasCurrentPods(set) || groupsOf(set).some(hasService))),
  );
  const nameServers = externalNameServers(cluster);
  const hasNameServers =
    isAllowed || opened.length > 0 || (hasService(nameServers) && sets.some(refusesStrangers));
  return {
    open: [...(hasNameServers ? [nameServers] : []), ...opened.flatMap(groupsOf)],
    held: sets.filter((set) => !opened.includes(set)).map(({ metadata }) => metadata.name),
  };
}

function refusesStrangers({ spec }: LiveSet): boolean {
  return meets(spec, closed());
}

function hasCurrentPods({ metadata, status = {} }: LiveSet): boolean {
  const applied = status.conditions?.find(({ type }) => type === 'ConfigApplied');
  return status.observedGeneration === metadata.generation && applied?.status === 'True';
}

/** A group that is being removed keeps its Service, so that its messages can be read. */
function groupsOf({ metadata, spec, status }: LiveSet): ExternalTarget[] {
  const { groupPrefix = metadata.name, groups = 1, retire = [] } = spec;
  const names = new Set([
    ...activeGroups({ groups, retire }).map((index) => `${groupPrefix}-${index}`),
    ...(status?.groupStatus ?? []).map(({ name }) => name),
  ]);
  return [...names].map((name) => externalGroup(metadata.name, name, hasElections(spec)));
}
