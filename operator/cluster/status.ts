/** The status of a `RocketMQCluster`: a roll-up of its components. Pure. */

import {
  annotations,
  type Child,
  type ClusterStatus,
  childrenOf,
  EXTERNAL_ENDPOINT,
  type Phase,
  type ReasonOf,
  type StatedCondition,
} from '../../manifest/mod.ts';
import { stampConditions } from '../kube/mod.ts';
import { clusterBackupConditions, clusterBackupStatus } from '../workloads/backup/summary.ts';
import type { Release } from '../workloads/core/release.ts';
import { stalledPhase } from '../workloads/core/status.ts';
import { neededActions } from '../workloads/site/roles.ts';
import { dueMessages, type LiveChild, type Problem, problemsOf, type Work } from './components.ts';
import type { Exposure } from './external.ts';
import { type MonitoringCondition, NOT_CHECKED } from './monitoring.ts';
import {
  type ClusterPlan,
  childName,
  type Observed,
  ownName,
  shownChild,
  wantedChildren,
} from './plan.ts';
import type { Security } from './security/security.ts';
import { PORTS_NOT_CHECKED } from './security/server-ports.ts';
import { siteConditions } from './site/status.ts';
import type { Wait } from './upgrades/upgrade-order.ts';
import { upgradeOf } from './upgrades/upgrade-progress.ts';

export interface StatusFacts {
  readonly observed: Observed;
  readonly plan: ClusterPlan;
  /** Why the cluster is not upgraded to the operator's version yet. */
  readonly wait: Wait | undefined;
  /** Why the spec is invalid, or does not fit what exists. */
  readonly unusable: ClusterPlan['stalled'];
  /** The listeners that a stored cluster publishes without protection. */
  readonly unguarded?: readonly { readonly path: string; readonly message: string }[];
  /** Why an edit or the deletion of the cluster waits. */
  readonly held?: string | undefined;
  /** Undefined when monitoring was not checked. */
  readonly monitoring: MonitoringCondition | undefined;
  /** Undefined when security was not checked. */
  readonly security?: Pick<Security, 'pending' | 'ports' | 'status'> | undefined;
  /** Undefined when the external Services were not checked. */
  readonly exposure?: Pick<Exposure, 'pending' | 'address'> | undefined;
  /** Undefined when the dashboard was not checked. */
  readonly dashboard?: { readonly status: ClusterStatus['dashboard'] } | undefined;
  readonly site?: ClusterStatus['site'] | undefined;
  readonly before: ClusterStatus;
  readonly key: { readonly name: string; readonly namespace: string };
  readonly generation: number;
  readonly nowMs: number;
}

const MESSAGE_MAX = 1024;

export function clusterStatus(facts: StatusFacts): ClusterStatus {
  const { observed, before, key, generation, nowMs } = facts;
  const { children } = observed;
  const absent = absentChildren(observed);
  const missing = absent.map(childName);
  const upgrade = upgradeOf(observed, facts.plan, before);
  const sets = children.filter((child) => child.kind === 'BrokerSet' && isInService(child));
  const conditions = conditionsOf(facts, { missing, upgrade });
  const version = commonVersion(children) ?? reachedVersion(observed, upgrade) ?? before.version;
  // Omit empty lists. The API server drops them, so the status would look changed every time.
  const components = [...children.map(componentOf), ...absent.map(absentComponent)];
  const endpoints = [...endpointsOf(children, key), ...externalEndpoints(facts)];
  return {
    observedGeneration: generation,
    phase: phaseOf(facts, { missing, upgrade }),
    conditions: stampConditions(conditions, { generation, nowMs }),
    ...(components.length > 0 && { components }),
    groups: sets.reduce((sum, { groups }) => sum + groups, 0),
    readyGroups: sets.reduce((sum, { readyGroups }) => sum + readyGroups, 0),
    ...(version === undefined ? {} : { version }),
    ...(upgrade === undefined ? {} : { upgrade }),
    ...(endpoints.length > 0 && { endpoints }),
    ...securityOf(facts),
    ...dashboardOf(facts),
    ...clusterBackupStatus(sets),
    ...(facts.site && { site: facts.site }),
  };
}

/** The last broker set takes messages even after its deletion. */
function isInService({ isDeleting, readyGroups }: LiveChild): boolean {
  return !isDeleting || readyGroups > 0;
}

function securityOf({ security, before: { tls, auth } }: StatusFacts): Security['status'] {
  return security?.status ?? { ...(tls && { tls }), ...(auth && { auth }) };
}

function dashboardOf({ dashboard, before }: StatusFacts): Pick<ClusterStatus, 'dashboard'> {
  const status = dashboard === undefined ? before.dashboard : dashboard.status;
  return status === undefined ? {} : { dashboard: status };
}

function absentChildren(observed: Observed): Child[] {
  const { manifest, children } = observed;
  if (manifest === undefined) return [];
  const there = new Set(children.map(shownChild));
  return wantedChildren(manifest, observed).filter((child) => !there.has(childName(child)));
}

function absentComponent(child: Child) {
  const why = { ready: false, reason: 'Creating', message: 'it is not there yet' };
  return { kind: child.kind, name: ownName(child), ...why };
}

function componentOf(child: LiveChild) {
  const { kind, name, isReady, isDeleting, reason, message, volumeFloor } = child;
  const always = { kind, name, ...(volumeFloor !== undefined && { volumeFloor }) };
  if (isReady) return { ...always, ready: true };
  const why = isDeleting ? 'Deleting' : reason;
  return { ...always, ready: false, reason: why, message: message.slice(0, MESSAGE_MAX) };
}

/** The version of all components; undefined while they differ. */
function commonVersion(children: readonly LiveChild[]): string | undefined {
  const versions = new Set(children.map(({ version }) => version));
  const [only] = versions;
  return versions.size === 1 ? only : undefined;
}

/**
 * The version that the cluster runs. Components that specify their own version are ignored. If they
 * counted, the cluster would always look outdated, delay other clusters, and be downgraded.
 */
function reachedVersion(
  { manifest, version, children }: Observed,
  upgrade: ClusterStatus['upgrade'],
): string | undefined {
  if (manifest === undefined || upgrade !== undefined) return undefined;
  const wanted = manifest.spec.version ?? version;
  const named = new Set(
    childrenOf(manifest)
      .filter((child) => ((child.manifest['spec'] as Release).version ?? wanted) !== wanted)
      .map(childName),
  );
  return commonVersion(children.filter((child) => !named.has(shownChild(child))));
}

interface PhaseFacts {
  readonly missing: readonly string[];
  readonly upgrade: ClusterStatus['upgrade'];
}

function phaseOf(facts: StatusFacts, { missing, upgrade }: PhaseFacts): Phase {
  const { observed, before } = facts;
  const { children, isDeleting } = observed;
  if (isDeleting) return 'Deleting';
  if (stalledBy(facts) !== undefined) return stalledPhase(servesClients(children));
  if (children.length === 0) return 'Pending';
  if (missing.length > 0) return 'Creating';
  if (upgrade !== undefined) return 'Updating';
  if (children.some(({ isDeleting }) => isDeleting)) return 'Draining';
  return phaseOfChildren(children, before.phase);
}

/** Clients need every broker group, one name server and one proxy, but no controller. */
function servesClients(children: readonly LiveChild[]): boolean {
  const needed = children.filter((child) => child.kind !== 'Controller' && isInService(child));
  const serves = ({ kind, isReady, groups, readyGroups, readyReplicas = 0 }: LiveChild): boolean =>
    isReady || (kind === 'BrokerSet' ? readyGroups >= Math.max(1, groups) : readyReplicas > 0);
  return needed.some(({ kind }) => kind === 'BrokerSet') && needed.every(serves);
}

/** The cluster's phase if all of its components exist, and none is upgraded, deleted or stalled. */
function phaseOfChildren(children: StatusFacts['observed']['children'], before?: Phase): Phase {
  const unready = children.filter(({ isReady }) => !isReady);
  const busy = children.filter(({ isReady, work }) => isReady && work !== undefined);
  const working = [...unready, ...busy].find(
    ({ phase }) => phase !== undefined && AT_WORK.includes(phase),
  );
  if (working?.phase !== undefined) return working.phase;
  if (unready.length === 0) {
    return children.some(({ phase }) => phase === 'Degraded') ? 'Degraded' : 'Ready';
  }
  if (before === undefined || before === 'Pending') return 'Creating';
  const isOnlyChanged = unready.every(
    (one) => one.phase === 'Ready' && one.work?.reason === 'Applying',
  );
  return isOnlyChanged ? 'Updating' : 'Degraded';
}

const AT_WORK: readonly Phase[] = ['Creating', 'Updating', 'Scaling', 'Draining', 'Suspended'];

/** The cluster's own problem, or else a component's problem. A person has to act in both cases. */
function stalledBy({ plan, unusable, observed }: StatusFacts): ClusterPlan['stalled'] {
  const own = unusable ?? plan.stalled;
  if (own !== undefined) return own;
  const child = observed.children.find(({ stalled }) => stalled !== undefined);
  if (child?.stalled === undefined) return undefined;
  return {
    reason: child.stalled.reason,
    message: `${shownChild(child)}: ${child.stalled.message}`,
  };
}

function conditionsOf(facts: StatusFacts, standing: PhaseFacts): StatedCondition[] {
  const { observed } = facts;
  const stalled = stalledBy(facts);
  const reconciling = reconcilingOf(facts, { ...standing, stalled });
  return [
    readyOf(facts, standing),
    ...(reconciling === undefined ? [] : [reconciling]),
    ...(stalled === undefined
      ? []
      : [{ type: 'Stalled', status: 'True', ...stalled } as const satisfies StatedCondition]),
    observed.isPaused
      ? { type: 'Paused', status: 'True', reason: 'ByAnnotation', message: PAUSED }
      : { type: 'Paused', status: 'False', reason: 'NotPaused', message: 'changes are made' },
    ...(facts.wait === undefined
      ? []
      : [{ type: 'UpgradePending', status: 'True', ...facts.wait } as const]),
    needsAction(facts),
    redundancyOf(observed, standing),
    facts.monitoring ?? lastCondition(facts, NOT_CHECKED),
    facts.security?.ports ?? lastCondition(facts, PORTS_NOT_CHECKED),
    ...clusterBackupConditions(observed.children),
    ...siteConditions(facts.site),
  ];
}

/** The cluster's conditions that do not sum up those of its components. */
function ownProblems(facts: StatusFacts): Problem[] {
  const stalled = facts.unusable ?? facts.plan.stalled;
  return problemsOf([
    ...(stalled === undefined ? [] : [{ type: 'Stalled', ...stalled }]),
    ...(facts.wait === undefined ? [] : [{ type: 'UpgradePending', ...facts.wait }]),
    facts.monitoring ?? lastCondition(facts, NOT_CHECKED),
  ]);
}

function needsAction(facts: StatusFacts): StatedCondition {
  const { observed, site, held, unguarded = [], nowMs } = facts;
  const type = 'NeedsAction';
  const each = [
    ...dueMessages(ownProblems(facts), nowMs),
    ...observed.children.flatMap((child) =>
      dueMessages(child.problems, nowMs).map((message) => `${shownChild(child)}: ${message}`),
    ),
    ...neededActions(site),
  ];
  if (held !== undefined) {
    return { type, status: 'True', reason: 'ChangeHeld', message: [held, ...each].join('\n') };
  }
  if (unguarded.length > 0) {
    const open = unguarded.map(({ path, message }) => `${path}: ${message}`);
    return { type, status: 'True', reason: 'Unprotected', message: [...open, ...each].join('\n') };
  }
  return each.length === 0
    ? { type, status: 'False', reason: 'None', message: 'no component has a problem' }
    : { type, status: 'True', reason: 'ComponentProblem', message: each.join('\n') };
}

function redundancyOf({ children }: Observed, { missing }: PhaseFacts): StatedCondition {
  const type = 'Redundant';
  if (missing.length > 0 || children.some(({ phase }) => phase === undefined)) {
    return { type, status: 'Unknown', reason: 'Unknown', message: 'a component has no status yet' };
  }
  const listed = (field: 'doubts' | 'risks'): string =>
    children
      .flatMap((child) => (child[field] ?? []).map((one) => `${shownChild(child)}: ${one}`))
      .join('\n');
  const risks = listed('risks');
  const doubts = listed('doubts');
  if (risks !== '') return { type, status: 'False', reason: 'AtRisk', message: risks };
  if (doubts !== '') return { type, status: 'Unknown', reason: 'Unknown', message: doubts };
  return { type, status: 'True', reason: 'Survives', message: 'no component reports a risk' };
}

const PAUSED = `nothing is changed while the annotation ${annotations.paused.name} is "true"`;

/** For a condition that was not checked this time. */
function lastCondition({ before }: StatusFacts, unknown: StatedCondition): StatedCondition {
  const last = before.conditions?.find(({ type }) => type === unknown.type);
  if (last === undefined) return unknown;
  const { lastTransitionTime: _time, observedGeneration: _generation, ...stated } = last;
  return stated;
}

function readyOf(facts: StatusFacts, { missing, upgrade }: PhaseFacts): StatedCondition {
  const { observed } = facts;
  const ready = (
    reason: 'Stalled' | 'Deleting' | 'ComponentsNotReady' | 'Creating',
    message: string,
  ) => ({ type: 'Ready', status: 'False', reason, message }) as const;
  if (observed.isDeleting) return ready('Deleting', 'its components are being removed');
  // A deleted component counts if the spec still asks for it.
  const unready = observed.children.filter((child) =>
    child.isDeleting
      ? !isInService(child) && facts.plan.waiting.includes(shownChild(child))
      : !child.isReady,
  );
  const own = facts.unusable ?? facts.plan.stalled;
  if (own !== undefined) return ready('Stalled', own.message);
  if (unready.length > 0) return componentsNotReady(unready);
  if (missing.length > 0) return ready('Creating', `still to be created: ${missing.join(', ')}`);
  if (upgrade !== undefined) {
    return ready('ComponentsNotReady', `${upgrade.step} gets ${upgrade.to}`);
  }
  const pending = facts.security?.pending ?? facts.exposure?.pending;
  if (pending !== undefined) return ready('ComponentsNotReady', pending);
  return allReady(observed.children);
}

function componentsNotReady(unready: readonly LiveChild[]): StatedCondition {
  const message = unready.map((child) => `${shownChild(child)}: ${child.message}`).join('\n');
  return unready.every(({ reason }) => reason === 'NoAnswer')
    ? { type: 'Ready', status: 'Unknown', reason: 'NoAnswer', message }
    : { type: 'Ready', status: 'False', reason: 'ComponentsNotReady', message };
}

function allReady(children: readonly LiveChild[]): StatedCondition {
  const weak = children.filter(({ reason }) => reason === 'Degraded');
  const message = [
    `all ${children.length} components are ready`,
    ...weak.map((child) => `${shownChild(child)}: ${child.message}`),
  ].join('\n');
  const reason = weak.length > 0 ? 'Degraded' : 'AllReady';
  return { type: 'Ready', status: 'True', reason, message };
}

function reconcilingOf(
  facts: StatusFacts,
  { missing, upgrade, stalled }: PhaseFacts & { readonly stalled: ClusterPlan['stalled'] },
): StatedCondition | undefined {
  const { observed, plan } = facts;
  const going = observed.children.filter(({ isDeleting }) => isDeleting);
  const reconciling = (reason: ReasonOf<'Reconciling'>, message: string): StatedCondition => {
    return { type: 'Reconciling', status: 'True', reason, message };
  };
  const after = plan.heldBy === undefined ? '' : `, after ${plan.heldBy}`;
  if (observed.isDeleting) {
    const left = observed.children.map(shownChild).join(', ');
    return reconciling(
      'Deleting',
      left === '' ? 'no component is left' : `still to be deleted: ${left}`,
    );
  }
  if (missing.length > 0) {
    return reconciling('Creating', withSecurity(facts, `${missing.join(', ')}${after}`));
  }
  if (upgrade !== undefined) {
    return reconciling(
      'Upgrading',
      `${upgrade.step} gets ${upgrade.to}${progressOf(upgrade.step, observed) ?? after}`,
    );
  }
  if (going.length > 0) {
    const each = going.map((child) => `${shownChild(child)}: ${child.message}`);
    return reconciling('Draining', each.join('\n'));
  }
  if (plan.kept.length > 0) {
    return reconciling('GateHeld', `until another set is ready: ${plan.kept.join(', ')} stays`);
  }
  const work = stalled === undefined ? workOf(facts) : undefined;
  return work && reconciling(work.reason, work.message);
}

/** Prepends the pending security step, because new pods cannot start without their certificate. */
function withSecurity({ security }: StatusFacts, message: string): string {
  return security?.pending === undefined ? message : `${security.pending}\n${message}`;
}

function progressOf(name: string, { children }: Observed): string | undefined {
  const { work, stalled, isPaused } = children.find((child) => shownChild(child) === name) ?? {};
  const message = isPaused === true ? 'it is paused' : (work ?? stalled)?.message;
  return message && `: ${message}`;
}

function workOf({ observed: { children }, security, exposure }: StatusFacts): Work | undefined {
  const busy = children.filter(({ work }) => work !== undefined);
  const each = busy.map((child) => `${shownChild(child)}: ${child.work?.message}`);
  const waits = [security?.pending, exposure?.pending].filter((one) => one !== undefined);
  const message = [...waits, ...each].join('\n');
  if (security?.pending !== undefined) return { reason: 'Securing', message };
  const reason = busy[0]?.work?.reason ?? (waits.length > 0 ? 'Exposing' : undefined);
  return reason && { reason, message };
}

function endpointsOf(children: readonly LiveChild[], { name, namespace }: StatusFacts['key']) {
  const nameServer = children.find(({ kind }) => kind === 'NameServer');
  if (nameServer === undefined) return [];
  const service = `${name}-nameserver.${namespace}.svc:9876`;
  const all = nameServer.addresses.join(';');
  return [
    ...(all === '' ? [] : [{ name: 'nameservers', address: all }]),
    { name: 'nameserver-service', address: service },
    ...children.flatMap(proxyEndpoints),
  ];
}

function externalEndpoints({ exposure, before }: StatusFacts) {
  const last = before.endpoints?.find(({ name }) => name === EXTERNAL_ENDPOINT);
  const { address } = exposure ?? last ?? {};
  return address === undefined ? [] : [{ name: EXTERNAL_ENDPOINT, address }];
}

function proxyEndpoints({ endpoints = [] }: LiveChild) {
  return endpoints.flatMap(({ name, internal, external }) => [
    ...(internal === undefined ? [] : [{ name: `proxy-${name}`, address: internal }]),
    ...(external === undefined ? [] : [{ name: `proxy-${name}-external`, address: external }]),
  ]);
}
