/** The status of a `Proxy`. It stays ready during a rolling update, which adds pods first. Pure. */
import {
  type Phase,
  type ProxyStatus,
  proxyName,
  proxyNameServers,
  type StatedCondition,
  selectorOf,
  selectorText,
} from '../../../manifest/mod.ts';
import { stampConditions } from '../../kube/mod.ts';
import type { Findings } from '../core/carry-out.ts';
import { stalledCondition, underWay } from '../core/conditions.ts';
import { creationProblem } from '../core/pod-events.ts';
import { commonVersion } from '../core/pod-facts.ts';
import type { RouteTrouble } from '../core/refusals.ts';
import { pausedCondition } from '../core/rolling-update/conditions.ts';
import { findStuckPod } from '../core/rolling-update/plan.ts';
import { PROGRESS_DEADLINE_MS } from '../core/servers/plan.ts';
import { stalledPhase } from '../core/status.ts';
import { isNew, whyNotReady } from '../core/unit.ts';
import type { Observed } from './observe.ts';
import type { Plan } from './plan.ts';

interface Facts extends Findings {
  readonly observed: Observed;
  readonly plan: Plan;
}

export function proxyStatus({ observed, plan, ...findings }: Facts): ProxyStatus {
  const { manifest, pods, endpoints, nowMs, version } = observed;
  const { generation } = findings;
  const { routes } = findings.refusals;
  const stuck = findStall(observed, plan, findings);
  const stalled = stuck ?? findRefusedRoute(routes);
  // Report the work even if a route is refused, as the cluster must see when a rolling update ends.
  const work =
    stuck === undefined && !plan.isPaused
      ? (findWork(observed, findings) ?? findWaitingRoute(routes))
      : undefined;
  const ready = readyCondition(observed, stalled !== undefined);
  const paused = pausedCondition({ stuck: undefined, outdated: [], gates: [] }, plan.isPaused);
  const conditions = [ready, work, stalled, paused].filter((one) => one !== undefined);
  const targetVersion = manifest.spec.version ?? version;
  // Report a version even without pods. The cluster has a version only if all components have one.
  const running = manifest.spec.replicas === 0 ? targetVersion : commonVersion(pods);
  return {
    observedGeneration: generation,
    phase: stalled === undefined ? phaseOf(ready, work) : stalledPhase(readyCount(observed) > 0),
    conditions: stampConditions(conditions, { generation, nowMs }),
    selector: selectorText(
      selectorOf({ component: 'proxy', metadata: manifest.metadata, version }),
    ),
    replicas: pods.length,
    readyReplicas: readyCount(observed),
    updatedReplicas: plan.isHeld ? 0 : rolloutOf(observed).updated,
    ...(running !== undefined && { version: running }),
    targetVersion,
    endpoints,
  };
}

export function isUpToDate({ observed, plan, ...findings }: Facts): boolean {
  return (
    !plan.isHeld && findings.problems.length === 0 && findWork(observed, findings) === undefined
  );
}

function findStall(
  observed: Observed,
  plan: Plan,
  findings: Findings,
): StatedCondition | undefined {
  const { isSeen, failure = '' } = rolloutOf(observed);
  // Ignore pod problems right after a change, because they may come from the previous template.
  const isCurrent = isSeen && findings.unsettled.length === 0;
  const problem = isCurrent ? creationProblem(failure) : undefined;
  const starting = isCurrent ? observed.pods.filter(({ isReady }) => !isReady) : [];
  return stalledCondition({
    problems: [...findings.problems, ...(problem === undefined ? [] : [problem])],
    refused: [...plan.refusedKeys],
    stuck: findStuckPod(starting, observed.nowMs, PROGRESS_DEADLINE_MS),
  });
}

function findWork(
  observed: Observed,
  { unsettled }: Findings,
): StatedCondition<'Reconciling'> | undefined {
  const { manifest, pods, was } = observed;
  const { isSeen, outdated } = rolloutOf(observed);
  const state = describeState(observed);
  if (!isServing(observed) && isNew({ was })) return underWay('Creating', state);
  if (unsettled.length > 0) return underWay('Applying', unsettled.join('; '));
  if (!isSeen) {
    return underWay(
      'Applying',
      `Kubernetes has not processed Deployment ${proxyName(manifest)} yet`,
    );
  }
  if (outdated > 0) return underWay('RollingUpdate', `outdated pods: ${outdated}; ${state}`);
  if (pods.length > manifest.spec.replicas) return underWay('ScaleIn', state);
  return isServing(observed) ? undefined : underWay('ScaleOut', state);
}

function findRefusedRoute(routes: readonly RouteTrouble[]): StatedCondition | undefined {
  const problems = routes.filter((one) => 'reason' in one);
  return stalledCondition({ problems, refused: [], stuck: undefined });
}

function findWaitingRoute(routes: readonly RouteTrouble[]): StatedCondition | undefined {
  const [first] = routes.some((one) => 'reason' in one) ? [] : routes;
  return first && underWay('Exposing', first.message);
}

function readyCondition(observed: Observed, isStalled: boolean): StatedCondition {
  const message = describeState(observed);
  if (isServing(observed)) return { type: 'Ready', status: 'True', reason: 'AllReady', message };
  const reason = isNew(observed) ? 'Creating' : 'NotReady';
  return { type: 'Ready', status: 'False', reason: isStalled ? 'Stalled' : reason, message };
}

function phaseOf(ready: StatedCondition, work: StatedCondition | undefined): Phase {
  if (ready.reason === 'Creating') return 'Creating';
  if (work?.reason === 'RollingUpdate') return 'Updating';
  if (work?.reason === 'ScaleIn') return 'Scaling';
  return ready.status === 'True' ? 'Ready' : 'Degraded';
}

function describeState(observed: Observed): string {
  const {
    manifest: { spec },
    nameServers,
    pods,
  } = observed;
  if (nameServers === undefined) {
    return `NameServer ${proxyNameServers(spec).ref?.name} is missing or invalid`;
  }
  const { failure } = rolloutOf(observed);
  return [
    `${Math.min(readyCount(observed), spec.replicas)} of ${spec.replicas} proxies are ready`,
    ...(failure === undefined ? [] : [failure]),
    ...pods
      .filter(({ isReady }) => !isReady)
      .slice(0, PODS_NAMED_MAX)
      .map(whyNotReady),
  ].join('; ');
}

const PODS_NAMED_MAX = 3;

function isServing(observed: Observed): boolean {
  return (
    observed.nameServers !== undefined && readyCount(observed) >= observed.manifest.spec.replicas
  );
}

function readyCount({ pods }: Observed): number {
  return pods.filter(({ isReady }) => isReady).length;
}

function rolloutOf({ deployment }: Observed) {
  const {
    observedGeneration = 0,
    replicas = 0,
    updatedReplicas = 0,
    conditions = [],
  } = deployment?.status ?? {};
  return {
    isSeen: observedGeneration === deployment?.metadata.generation,
    updated: updatedReplicas,
    outdated: replicas - updatedReplicas,
    /** Why pods cannot be created. */
    failure: conditions.find(({ type }) => type === 'ReplicaFailure')?.message,
  };
}
