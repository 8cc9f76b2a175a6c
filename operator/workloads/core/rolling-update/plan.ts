/**
 * Plans a rolling update: replaces outdated pods one after another, by the same rules for every kind of
 * unit (a broker group, a name server).
 *
 * Invariants:
 * - At most one pod is chosen at a time.
 * - A serving pod is chosen only while fewer than `unavailableMax` other units are down or have not
 *   settled.
 * - If units hold the same data, a serving unit is replaced only while all the others are in sync. The
 *   leader is replaced last.
 * - An outdated pod that does not serve is chosen at once, so that reverting a bad spec repairs it. But
 *   a pod that was just replaced waits, longer each time. A pod on an unreachable node also waits: it
 *   may still serve, and all pods deleted meanwhile would stop together when the node is back.
 * - If an up-to-date pod does not start in time, no further serving pod is replaced.
 * - Everything that the next pod waits for is a named gate.
 */
import type { Gate } from '../../../../manifest/mod.ts';
import { backOffMs } from '../../../../runtime/mod.ts';
import { timeText } from '../../../kube/mod.ts';
import type { HeldGate } from '../gates.ts';
import type { NodeState } from '../node-state.ts';
import { findCause, type PodFacts } from '../pod-facts.ts';
import type { Membership } from '../unit.ts';

export interface Replaced {
  readonly attempts: number;
  readonly lastMs: number;
}

export interface RollUnit {
  readonly name: string;
  readonly pod: PodFacts | undefined;
  /** The revision that the unit's pod should have; undefined while that is unknown. */
  readonly updateRevision: string | undefined;
  /** Why a pod must restart although its revision is current. */
  readonly restart?: string | undefined;
  /** A claim to delete together with the pod. */
  readonly claim?: { readonly name: string; readonly uid: string } | undefined;
  /** Whether the pod cannot start because its volume is lost. The loss is reported elsewhere. */
  readonly isVolumeLost?: boolean;
  /** Gates that block only this unit, and only while it serves. */
  readonly held?: readonly HeldGate[] | undefined;
  /** How often the unit's pod was replaced without success, and when that last happened. */
  readonly replaced?: Replaced | undefined;
  /** Whether the unit's process answers; undefined if unknown. */
  readonly answers: boolean | undefined;
  readonly node: NodeState;
  readonly membership?: Membership | undefined;
  /** Why the unit's pod must not stop; undefined if it may stop. */
  readonly lastCopy?: string | undefined;
}

export interface RollOptions {
  readonly nowMs: number;
  readonly unavailableMax: number;
  readonly settleMs: number;
  readonly progressDeadlineMs: number;
  readonly skip: ReadonlySet<Gate>;
  /** The gate that this kind of workload uses to wait until the other units are healthy. */
  readonly othersGate: Gate;
  /** Gates that block for other reasons, such as a pause or another operation on the object. */
  readonly held: readonly HeldGate[];
  /** Who must answer before a pod is deleted: all processes (`Itself`), or one other (`Another`). */
  readonly mustAnswer: 'Itself' | 'Another';
  /** Whether the status has already announced the interruption. */
  readonly isAnnounced: boolean;
  /** Whether a rolling update was under way, according to the status. */
  readonly wasRolling: boolean;
}

export interface DeletePod {
  readonly kind: 'DeletePod';
  readonly unit: string;
  readonly pod: string;
  readonly uid: string;
  readonly reason: 'Outdated' | 'Broken';
  readonly claim?: NonNullable<RollUnit['claim']>;
  readonly message: string;
}

export interface Stuck {
  readonly reason: 'ImagePull' | 'CrashLoop' | 'ProgressDeadline' | 'Evicted' | 'IdentityMismatch';
  readonly message: string;
}

export interface RollPlan {
  readonly action: DeletePod | undefined;
  /** The unit whose pod is replaced next. */
  readonly next?: string | undefined;
  /** What the next pod waits for. */
  readonly gates: readonly HeldGate[];
  /** The gates that would block the step, but that a person has skipped. */
  readonly skipped: readonly Gate[];
  readonly outdated: readonly string[];
  /** Units whose disruption budget allows no eviction now. */
  readonly busy: ReadonlySet<string>;
  readonly stuck: Stuck | undefined;
}

export function planRoll(units: readonly RollUnit[], options: RollOptions): RollPlan {
  const outdated = units.filter(isOutdated);
  const stuck = findStuck(units, options);
  const next = findNext(outdated, options.nowMs);
  const held = next === undefined ? [] : heldFor(next, units, { ...options, stuck });
  const gates = held.filter(({ gate }) => !options.skip.has(gate));
  const mayAct = next !== undefined && gates.length === 0;
  const isRolling = outdated.length > 0 || options.wasRolling;
  const unsettled = units.filter((unit) => !isOutdated(unit) && !isSettled(unit, options));
  const action = mayAct && mayInterrupt(next, options) ? deletionOf(next) : undefined;
  return {
    action,
    next: next?.name,
    gates,
    skipped: mayAct ? held.map(({ gate }) => gate) : [],
    outdated: outdated.map(({ name }) => name),
    busy: new Set([
      ...(mayAct ? [next.name] : []),
      ...(isRolling ? unsettled.map(({ name }) => name) : []),
    ]),
    stuck,
  };
}

/** Ignores a stuck pod right after a change, because the change may repair the pod. */
export function ignoreStuckAfterChange<Plan extends { readonly roll: Partial<RollPlan> }>(
  plan: Plan,
  unsettled: readonly string[],
): Plan {
  return unsettled.length === 0 ? plan : { ...plan, roll: { ...plan.roll, stuck: undefined } };
}

type PresentUnit = RollUnit & { readonly pod: PodFacts };

function isOutdated(unit: RollUnit): unit is PresentUnit {
  const { pod, updateRevision, restart } = unit;
  if (pod === undefined || pod.isDeleting || updateRevision === undefined) return false;
  return pod.revision !== updateRevision || restart !== undefined;
}

/** Chooses the next pod. Unready pods come first, and among them those that no gate blocks. */
function findNext(outdated: readonly PresentUnit[], nowMs: number): PresentUnit | undefined {
  const broken = outdated.filter(({ pod }) => !pod.isReady);
  const free = broken.find((unit) => heldByItself(unit, nowMs).length === 0);
  return free ?? broken[0] ?? nextServing(outdated);
}

/** Chooses the next serving pod. Finishes one group before the next, and takes the leader last. */
function nextServing(outdated: readonly PresentUnit[]): PresentUnit | undefined {
  const [first] = outdated;
  if (first === undefined) return undefined;
  const members = outdated.filter((unit) => groupOf(unit) === groupOf(first));
  return members.find(({ membership }) => membership?.isLeader !== true) ?? first;
}

function groupOf({ membership, name }: RollUnit): string {
  return membership?.group ?? name;
}

const BACK_OFF = { firstMs: 10_000, maxMs: 300_000 };

/** The back-off gate after repeated replacements. The first two replacements are not delayed. */
function backOffGates({ name, replaced }: RollUnit, nowMs: number): HeldGate[] {
  if (replaced === undefined || replaced.attempts < 2) return [];
  const { attempts, lastMs } = replaced;
  const untilMs = lastMs + backOffMs(BACK_OFF, attempts - 2);
  if (nowMs >= untilMs) return [];
  const message = `the pod of ${name} was replaced ${attempts} times already; the next time is ${timeText(untilMs)}`;
  return [{ gate: 'BackOffOver', message }];
}

function nodeGates({ pod, node }: PresentUnit): HeldGate[] {
  if (node !== 'Unreachable') return [];
  const message = `node ${pod.node} of pod ${pod.name} is cut off, and may still run it`;
  return [{ gate: 'NodeReachable', message }];
}

/** The gates that block the replacement even if the pod does not serve. */
function heldByItself(unit: PresentUnit, nowMs: number): HeldGate[] {
  const { lastCopy } = unit;
  const kept: HeldGate[] =
    lastCopy === undefined ? [] : [{ gate: 'VolumeKept', message: lastCopy }];
  return [...kept, ...backOffGates(unit, nowMs), ...nodeGates(unit)];
}

function mayInterrupt({ pod }: PresentUnit, { isAnnounced }: RollOptions): boolean {
  return !pod.isReady || isAnnounced;
}

function deletionOf({ name, pod, restart, claim }: PresentUnit): DeletePod {
  const reason = pod.isReady ? 'Outdated' : 'Broken';
  const why = restart ?? (pod.isReady ? 'it is outdated' : 'it is outdated and not ready');
  const message = `pod ${pod.name} is replaced: ${why}`;
  const deletion = { unit: name, pod: pod.name, uid: pod.uid, reason, message } as const;
  return { kind: 'DeletePod', ...deletion, ...(claim !== undefined && { claim }) };
}

interface GateInputs extends RollOptions {
  readonly stuck: Stuck | undefined;
}

function heldFor(
  next: PresentUnit,
  units: readonly RollUnit[],
  { stuck, held, ...options }: GateInputs,
): HeldGate[] {
  const unseen = units.filter(({ updateRevision }) => updateRevision === undefined);
  const expectations: HeldGate[] = unseen.map(({ name }) => ({
    gate: 'PodExpectationsMet',
    message: `Kubernetes has not seen the newest template of ${name} yet`,
  }));
  const own = heldByItself(next, options.nowMs);
  if (!next.pod.isReady) return [...held.filter(({ gate }) => gate === 'NotPaused'), ...own];
  return [
    ...held,
    ...own,
    ...(next.held ?? []),
    ...(stuck === undefined ? [] : [{ gate: 'NoFailedRoll', message: stuck.message } as const]),
    ...expectations,
    ...heldByMembers(next, units, options),
    ...heldByOthers(next, units, options),
    ...heldBySilence(next, units, options),
  ];
}

/** The gates that block until the group's other members can take over the work of `next`. */
function heldByMembers(
  next: RollUnit,
  units: readonly RollUnit[],
  options: Omit<RollOptions, 'held'>,
): HeldGate[] {
  const members = units.filter((unit) => unit !== next && groupOf(unit) === groupOf(next));
  const late = members.filter(({ membership }) => membership?.isInSync !== true);
  if (late.length === 0) return settlingGates(members, options);
  const isKnown = late.every(({ membership }) => membership?.isInSync === false);
  const what = isKnown ? 'not in sync' : 'not known to be in sync';
  return [{ gate: 'ReplicasInSync', message: `${what}: ${namesOf(late)}` }];
}

function heldByOthers(
  next: RollUnit,
  units: readonly RollUnit[],
  options: Omit<RollOptions, 'held'>,
): HeldGate[] {
  const others = units.filter((unit) => groupOf(unit) !== groupOf(next));
  const down = others.filter(({ pod }) => pod === undefined || !pod.isReady);
  const up = others.filter((unit) => !down.includes(unit));
  // The readiness that Kubernetes reports may be old, so the process must answer too.
  const silent = up.filter(({ answers }) => options.mustAnswer === 'Itself' && answers !== true);
  const settling = up.filter((unit) => !silent.includes(unit) && !isSettled(unit, options));
  const unavailable = new Set([...down, ...silent, ...settling].map(groupOf));
  if (unavailable.size < options.unavailableMax) return [];
  const gates: HeldGate[] = [];
  if (down.length > 0) {
    gates.push({ gate: options.othersGate, message: `not ready: ${namesOf(down)}` });
  }
  if (silent.length > 0) {
    const message = `no answer to the operator from ${namesOf(silent)}`;
    gates.push({ gate: options.othersGate, message });
  }
  return [...gates, ...settlingGates(settling, options)];
}

function settlingGates(
  units: readonly RollUnit[],
  options: Pick<RollOptions, 'nowMs' | 'settleMs'>,
): HeldGate[] {
  const newest = units.find((unit) => !isSettled(unit, options));
  if (newest?.pod === undefined) return [];
  const until = timeText(newest.pod.readinessSinceMs + options.settleMs);
  return [{ gate: 'LastPodSettled', message: `${newest.name} has to stay ready until ${until}` }];
}

function namesOf(units: readonly RollUnit[]): string {
  return units.map(({ name }) => name).join(', ');
}

function heldBySilence(
  next: RollUnit,
  units: readonly RollUnit[],
  { mustAnswer, othersGate }: Omit<RollOptions, 'held'>,
): HeldGate[] {
  if (mustAnswer === 'Itself') {
    if (next.answers === true) return [];
    return [{ gate: 'BrokersReachable', message: `${next.name} does not answer the operator` }];
  }
  const others = units.filter((unit) => unit !== next);
  if (others.length === 0 || others.some(({ answers }) => answers === true)) return [];
  return [{ gate: othersGate, message: `the pods beside ${next.name} do not answer the operator` }];
}

function isSettled(
  { pod }: RollUnit,
  { nowMs, settleMs }: Pick<RollOptions, 'nowMs' | 'settleMs'>,
): boolean {
  return pod?.isReady === true && nowMs - pod.readinessSinceMs >= settleMs;
}

const STUCK_REASONS = ['ImagePull', 'CrashLoop', 'Evicted', 'IdentityMismatch'] as const;

function findStuck(
  units: readonly RollUnit[],
  { nowMs, progressDeadlineMs }: RollOptions,
): Stuck | undefined {
  const starting = units.filter(isComingUp).flatMap(({ pod }) => pod ?? []);
  return findStuckPod(starting, nowMs, progressDeadlineMs);
}

export function findStuckPod(
  starting: readonly PodFacts[],
  nowMs: number,
  progressDeadlineMs: number,
): Stuck | undefined {
  for (const pod of starting) {
    const { trouble, readinessSinceMs } = pod;
    // Waiting does not help when the volume belongs to another broker.
    const isFinal = trouble?.reason === 'IdentityMismatch';
    if (!isFinal && nowMs - readinessSinceMs < progressDeadlineMs) continue;
    const reason = STUCK_REASONS.find((known) => known === trouble?.reason) ?? 'ProgressDeadline';
    const why = findCause(pod) ?? 'nothing says why';
    const since = timeText(readinessSinceMs);
    return { reason, message: `pod ${pod.name} is not ready since ${since}: ${why}` };
  }
  return undefined;
}

/** Whether an up-to-date pod is starting. False until Kubernetes has processed the newest template. */
function isComingUp(unit: RollUnit): boolean {
  const { pod, updateRevision } = unit;
  if (pod === undefined || pod.isReady || pod.isDeleting) return false;
  return updateRevision !== undefined && !isOutdated(unit) && unit.isVolumeLost !== true;
}
