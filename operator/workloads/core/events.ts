/** Records Kubernetes events, including one for each change between two statuses. */
import {
  type Condition,
  type ConditionType,
  type EventReason,
  eventReasons,
} from '../../../manifest/mod.ts';
import type { Context, KubeObject } from '../../kube/mod.ts';
import type { HeldGate } from './gates.ts';

interface WorkloadStatus {
  readonly conditions?: readonly Condition[];
  /** The names of the gates that block the next step. */
  readonly gates?: readonly string[];
  readonly replicas?: number;
  readonly updatedReplicas?: number;
  /** Present from the deletion of a pod until its successor has settled. */
  readonly operation?: object;
  readonly groupStatus?: readonly { readonly operation?: object }[];
}

export interface Change {
  readonly before: WorkloadStatus | undefined;
  readonly after: WorkloadStatus;
  readonly gates: readonly HeldGate[];
  readonly skipped: readonly string[];
}

/** A change of a condition that causes an event. */
interface Row {
  readonly type: ConditionType;
  readonly isSaid: (before: Condition | undefined, after: Condition | undefined) => boolean;
  readonly reason: EventReason;
}

const ROWS: readonly Row[] = [
  { type: 'Ready', isSaid: (before, after) => isTrue(after) && !isTrue(before), reason: 'Ready' },
  {
    type: 'Ready',
    isSaid: (before, after) => !isTrue(after) && isTrue(before),
    reason: 'NotReady',
  },
  {
    type: 'Stalled',
    isSaid: (before, after) => isTrue(after) && after?.reason !== before?.reason,
    reason: 'Stalled',
  },
  {
    type: 'Stalled',
    isSaid: (before, after) => isTrue(before) && !isTrue(after),
    reason: 'Recovered',
  },
  {
    type: 'VolumesReady',
    isSaid: (before, after) => became('BeingDeleted', before, after),
    reason: 'VolumeBeingDeleted',
  },
  {
    type: 'VolumesReady',
    isSaid: (before, after) => became('Emptied', before, after),
    reason: 'MessagesLost',
  },
  {
    type: 'Paused',
    isSaid: (before, after) => isRollFailed(after) && !isRollFailed(before),
    reason: 'RollPaused',
  },
  {
    type: 'EvictionBlocked',
    isSaid: (before, after) => became('TooFewLeft', before, after),
    reason: 'EvictionBlocked',
  },
  {
    type: 'DrainBlocked',
    isSaid: (before, after) => isTrue(after) && after?.reason !== before?.reason,
    reason: 'DrainBlocked',
  },
];

export function reportChanges(
  context: Pick<Context, 'events'>,
  object: KubeObject,
  { before, after, gates, skipped }: Change,
): void {
  const say = (reason: EventReason, message: string): void =>
    report(context, object, { reason, action: 'Reconcile', message });
  for (const { type, isSaid, reason } of ROWS) {
    const was = find(before, type);
    const is = find(after, type);
    if (isSaid(was, is)) say(reason, is?.message ?? 'it goes on');
  }
  const roll = findRollChange(before ?? {}, after);
  if (roll !== undefined) say(...roll);
  const said = before?.gates ?? [];
  for (const { gate, message } of gates) {
    if (!said.includes(gate)) say('GateHeld', `${gate}: ${message}`);
  }
  for (const gate of skipped) say('GateSkipped', `${gate} is skipped, as the annotation says`);
}

function findRollChange(
  before: WorkloadStatus,
  after: WorkloadStatus,
): [EventReason, string] | undefined {
  if (isRolling(before) === isRolling(after)) return undefined;
  if (isRolling(after)) {
    const risk = find(after, 'AvailabilityRisk');
    return ['RollStarted', risk?.status === 'True' ? risk.message : 'pods are to be replaced'];
  }
  // Check the pod counts too: a further change of the spec can hide a running update for a moment.
  const { replicas = 0, updatedReplicas = 0 } = after;
  const isCurrent = replicas > 0 && updatedReplicas >= replicas;
  return isCurrent ? ['RollFinished', 'every pod is current'] : undefined;
}

/** Whether pods are being replaced. `Reconciling` is not enough: it may show another step or none. */
function isRolling(status: WorkloadStatus): boolean {
  const { gates = [], groupStatus = [] } = status;
  return (
    find(status, 'Reconciling')?.reason === 'RollingUpdate' ||
    gates.length > 0 ||
    [status, ...groupStatus].some(({ operation }) => operation !== undefined)
  );
}

function isTrue(condition: Condition | undefined): boolean {
  return condition?.status === 'True';
}

function isRollFailed(condition: Condition | undefined): boolean {
  return condition?.reason === 'RollFailed';
}

function became(
  reason: Condition['reason'],
  before: Condition | undefined,
  after: Condition | undefined,
): boolean {
  return after?.reason === reason && before?.reason !== reason;
}

function find(status: WorkloadStatus | undefined, type: ConditionType): Condition | undefined {
  return status?.conditions?.find((condition) => condition.type === type);
}

export interface Report {
  readonly reason: EventReason;
  /** The kind of the action, as one word. */
  readonly action: string;
  readonly message: string;
}

export function report(
  { events }: Pick<Context, 'events'>,
  object: KubeObject,
  { reason, action, message }: Report,
): void {
  events.record(object, { type: eventReasons[reason].type, reason, action, message });
}
