/** The status of a workload whose pods come from one StatefulSet. Pure. */
import type {
  Component,
  ImageSpec,
  Metadata,
  NameServerStatus,
  Phase,
  RecoverySpec,
  StatedCondition,
  StorageSpec,
} from '../../../../manifest/mod.ts';
import type { Findings } from '../carry-out.ts';
import {
  notReadyCondition,
  stepsUnderWay,
  underWay,
  type WorkloadFacts,
  workloadConditions,
} from '../conditions.ts';
import { evictedStall } from '../pod-events.ts';
import { blockedByUnready, evictionCondition, spreadCondition } from '../risks.ts';
import { commonStatus, operationNote, recreateNote, stalledPhase } from '../status.ts';
import { isNew, isServing, type ObservedUnit } from '../unit.ts';
import type { ObservedServers } from './observe.ts';
import { type ServersPlan, serversWorkload } from './plan.ts';

interface Manifest {
  readonly metadata: Metadata;
  readonly spec: ImageSpec & { readonly storage: StorageSpec; readonly recovery: RecoverySpec };
}

export interface ServersFacts<Observed extends ObservedServers<Manifest>> extends Findings {
  readonly observed: Observed;
  readonly plan: ServersPlan;
}

interface StatusRules {
  readonly component: Component;
  /** The servers' name in messages, such as `name servers`. */
  readonly noun: string;
  readonly isRisky: boolean;
  /** How many servers must work; one by default. */
  readonly needed?: number;
  /** The reason why the servers do not serve although each of them answers. */
  readonly lacks?: string | undefined;
  /** Names the servers that run but are not full members of the group yet. */
  readonly joining?: string | undefined;
}

export function serversStatus(
  { observed, ...findings }: ServersFacts<ObservedServers<Manifest>>,
  rules: StatusRules,
): Omit<NameServerStatus, 'addresses'> {
  const { manifest, servers, set, nowMs, version } = observed;
  const facts: WorkloadFacts = { ...findings, workload: serversWorkload(observed) };
  const conditions = workloadConditions(facts, {
    ready: (isStalled) => readyCondition(observed, rules, isStalled),
    reconciling: () => reconcilingCondition(observed, facts, rules),
    stuck: evictedStall(observed.evictions),
    isRisky: rules.isRisky,
    more: [
      spreadCondition(servers, rules.needed ?? 1),
      evictionCondition(blockedByUnready(servers)),
    ],
  });
  const [pendingRecreate] = servers.flatMap((server) => recreateNote(server, facts.plan) ?? []);
  // At most one pod is replaced at a time, so the newest operation is the current one.
  const operation = servers
    .flatMap((server) => operationNote(server, facts.plan, nowMs) ?? [])
    .reduce<NameServerStatus['operation']>(
      (newest, one) => (newest !== undefined && newest.startedAt >= one.startedAt ? newest : one),
      undefined,
    );
  const { component } = rules;
  return {
    ...commonStatus(facts, conditions, { component, manifest, version }),
    phase: phaseOf(observed, conditions, rules),
    ...(set?.updateRevision !== undefined && { updateRevision: set.updateRevision }),
    ...(operation !== undefined && { operation }),
    ...(pendingRecreate !== undefined && { pendingRecreate }),
  };
}

function readyCondition(
  { servers }: ObservedServers<Manifest>,
  { noun, lacks }: StatusRules,
  isStalled: boolean,
): StatedCondition {
  const wanted = servers.filter(({ isWanted }) => isWanted);
  const down = wanted.filter((server) => !isServing(server));
  if (down.length > 0) return notReadyCondition(down, { isStalled });
  if (lacks !== undefined) return notReadyCondition(wanted, { isStalled, why: [lacks] });
  const message = `${wanted.length} of ${wanted.length} ${noun} answer`;
  return { type: 'Ready', status: 'True', reason: 'AllReady', message };
}

function reconcilingCondition(
  observed: ObservedServers<Manifest>,
  facts: WorkloadFacts,
  { joining }: StatusRules,
): StatedCondition<'Reconciling'> | undefined {
  const steps = stepsUnderWay(facts);
  const { starting } = steps;
  const leaving = facts.workload.units.filter(({ isWanted }) => !isWanted);
  return (
    steps.repairing ??
    steps.rolling ??
    steps.replacing ??
    (starting && isGrowing(observed) ? underWay('ScaleOut', starting.message) : starting) ??
    (leaving.length === 0
      ? undefined
      : underWay('ScaleIn', `being removed: ${leaving.map(({ name }) => name).join(', ')}`)) ??
    joiningCondition(joining) ??
    steps.applying ??
    steps.expanding ??
    steps.configuring
  );
}

function joiningCondition(joining: string | undefined): StatedCondition<'Reconciling'> | undefined {
  return joining === undefined ? undefined : underWay('ScaleOut', joining);
}

function phaseOf(
  observed: ObservedServers<Manifest>,
  conditions: readonly StatedCondition[],
  { lacks, needed = 1 }: StatusRules,
): Phase {
  if (conditions.some(({ type }) => type === 'Stalled')) {
    return stalledPhase(lacks === undefined && observed.servers.filter(isServing).length >= needed);
  }
  const work = conditions.find(({ type }) => type === 'Reconciling')?.reason;
  const isReady = conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
  if (work === 'RollingUpdate' || work === 'Repairing') return 'Updating';
  if (!isReady && isFirst(observed)) return 'Creating';
  if (work === 'ScaleIn') return 'Scaling';
  return isReady ? 'Ready' : 'Degraded';
}

/** Whether a server is being added. Such a server has a new claim or no claim yet. */
function isGrowing(observed: ObservedServers<Manifest>): boolean {
  const isAdded = ({ claims: [claim] }: ObservedUnit): boolean =>
    claim === undefined || observed.nowMs - claim.createdAtMs < NEW_CLAIM_MS;
  return !isFirst(observed) && observed.servers.filter((one) => !isServing(one)).some(isAdded);
}

const NEW_CLAIM_MS = 60_000;

/** Whether the workload has never had all its servers. */
function isFirst({ was }: ObservedServers<Manifest>): boolean {
  return isNew({ was });
}
