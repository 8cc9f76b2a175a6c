/** The next steps of a workload whose pods come from one StatefulSet. Pure. */
import {
  type ClaimTemplate,
  type Component,
  dataOwner,
  type KeyTable,
  type Metadata,
  type Properties,
  type RecoverySpec,
  type StorageSpec,
} from '../../../../manifest/mod.ts';
import {
  chooseDisruption,
  hashesOf,
  type PlanRules,
  planSettings,
  planUnits,
  quietActions,
  type Workload,
  type WorkloadPlan,
} from '../plan.ts';
import { checkProperties } from '../settings/live-settings.ts';
import { plainTemplates } from '../stateful-set-facts.ts';
import type { UnitAction } from '../unit-actions.ts';
import { type ObservedServers, SETTLE_MS } from './observe.ts';

/** The inputs, besides the spec, from which the workload's objects are rendered. */
export interface ServersShape {
  readonly properties: Properties;
  readonly keys: KeyTable;
  readonly claimTemplates: readonly ClaimTemplate[] | undefined;
}

export interface ServersPlan extends WorkloadPlan<UnitAction, UnitAction> {
  readonly shape: ServersShape;
}

export interface ServersRules extends Pick<PlanRules, 'isRisky' | 'mustAnswer' | 'othersGate'> {
  readonly component: Component;
  readonly port: number;
  /** The content of the file that each process starts with. */
  readonly properties: Properties;
}

interface Manifest {
  readonly metadata: Metadata;
  readonly spec: { readonly storage: StorageSpec; readonly recovery: RecoverySpec };
}

export const PROGRESS_DEADLINE_MS = 600_000;

export function planServers(
  observed: ObservedServers<Manifest>,
  keys: KeyTable,
  { component, port, properties: wanted, ...rules }: ServersRules,
): ServersPlan {
  const { manifest, servers, set, file, version } = observed;
  const { metadata } = manifest;
  const units = planUnits(serversWorkload(observed), {
    ...rules,
    unavailableMax: 1,
    settleMs: SETTLE_MS,
    progressDeadlineMs: PROGRESS_DEADLINE_MS,
    dataOwnerOf: () => dataOwner({ component, metadata, version }),
  });
  const { properties, refused, whyUnstartable } = checkProperties(wanted, file, keys);
  const { annotations } = metadata;
  const settingsPlans = planSettings(servers, () => properties, {
    annotations,
    keys,
    version,
    port,
  });
  return {
    ...units,
    shape: { properties, keys, claimTemplates: plainTemplates(set) },
    quiet: quietActions(units, settingsPlans),
    disruptive: chooseDisruption(servers, units, {
      freesLostPods: manifest.spec.recovery.forceDeletePodsOfDeletedNodes,
    }),
    refusedKeys: refused,
    whyUnstartable,
    settingsHashes: hashesOf(settingsPlans),
  };
}

export function serversWorkload({
  manifest: { metadata, spec },
  servers,
  was,
  ...observed
}: ObservedServers<Manifest>): Workload {
  return {
    annotations: metadata.annotations,
    namespace: metadata.namespace,
    storage: spec.storage,
    recovery: spec.recovery,
    units: servers,
    isSuspended: false,
    keepsPods: observed.keepsPods,
    nowMs: observed.nowMs,
    isExpandable: observed.isExpandable,
    conditions: was?.conditions ?? [],
  };
}
