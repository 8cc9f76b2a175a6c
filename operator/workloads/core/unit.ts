/**
 * A unit is a part of a workload that serves by itself and has one pod, such as a broker group or a
 * name server. Every workload is a list of units. Units are plain data, so that plans can be pure
 * functions. In their fields, `undefined` means unknown, never "bad".
 */
import type { NameServerStatus, Phase, StalledReason } from '../../../manifest/mod.ts';
import type { Settings } from '../../admin/mod.ts';
import type { ClaimFacts } from './claim-facts.ts';
import type { NodeState } from './node-state.ts';
import { findCause, type PodFacts } from './pod-facts.ts';
import type { SetFacts } from './stateful-set-facts.ts';
import type { VolumeLoss } from './volumes/reach.ts';

export interface ObservedUnit {
  readonly name: string;
  /** Whether the spec asks for the unit; other units are being removed. */
  readonly isWanted: boolean;
  /** Name of the StatefulSet that creates the unit's pod. */
  readonly setName: string;
  readonly set: SetFacts | undefined;
  readonly pod: PodFacts | undefined;
  readonly claims: readonly ClaimFacts[];
  /** A foreign object with a name that the unit needs. While it exists, the unit is not changed. */
  readonly foreign: Foreign | undefined;
  /** Why Kubernetes cannot create the unit's pod or claims; looked up only while there is no pod. */
  readonly creationFailure: string | undefined;
  readonly node: NodeState;
  /** The zone of the pod's node; looked up only if the StatefulSet has several pods. */
  readonly zone?: string | undefined;
  /** Present if no node can reach the unit's volume. */
  readonly volumeLoss?: VolumeLoss | undefined;
  /** Whether the unit's process answers and has the expected identity. */
  readonly answers: boolean | undefined;
  readonly settings: Settings | undefined;
  readonly was: LastUnitStatus | undefined;
  /** The unit's role among the units with the same data; absent if no other unit can replace it. */
  readonly membership?: Membership;
}

/** A member of a broker group or of the controllers. */
export interface Membership {
  readonly group: string;
  /** Whether the member has everything that the group has acknowledged; undefined: unknown. */
  readonly isInSync: boolean | undefined;
  /** Whether the member is the master or the leading controller, whose pod is replaced last. */
  readonly isLeader: boolean;
}

export interface Foreign {
  readonly reason: StalledReason & ('ForeignObject' | 'IdentityMismatch');
  readonly message: string;
}

export interface LastUnitStatus {
  readonly phase?: Phase;
  /** The operator's last deletion of the unit's pod. */
  readonly operation?: NonNullable<NameServerStatus['operation']>;
  /** The StatefulSet that is to be recreated without touching its pods. */
  readonly pendingRecreate?: { readonly uid: string };
}

/** Extracts one unit's part from a status that several units share. */
export function lastStatusOf(
  name: string,
  was: LastUnitStatus | undefined,
): LastUnitStatus | undefined {
  if (was === undefined) return undefined;
  const { phase, operation, pendingRecreate } = was;
  return {
    ...(phase !== undefined && { phase }),
    ...(operation?.pod === name && { operation }),
    ...(pendingRecreate !== undefined && { pendingRecreate }),
  };
}

/** Whether the unit's process can be reached. */
export function isRunning<Unit extends Pick<ObservedUnit, 'pod'>>(
  unit: Unit,
): unit is Unit & { readonly pod: PodFacts & { readonly ip: string } } {
  const { pod } = unit;
  return pod !== undefined && !pod.isDeleting && pod.ip !== undefined;
}

export function isServing({ pod, answers }: Pick<ObservedUnit, 'pod' | 'answers'>): boolean {
  return pod?.isReady === true && answers === true;
}

/** Whether Kubernetes sees the unit serve, but the operator gets no answer. Its state is unknown. */
export function isSilent({ pod, answers }: Pick<ObservedUnit, 'pod' | 'answers'>): boolean {
  return pod?.isReady === true && answers !== true;
}

/** Whether the unit has never served. */
export function isNew({ was }: Pick<ObservedUnit, 'was'>): boolean {
  return was?.phase === undefined || was.phase === 'Pending' || was.phase === 'Creating';
}

export function whyNotServing(unit: ObservedUnit): string {
  const { name, pod, foreign, claims, creationFailure } = unit;
  if (foreign !== undefined) return `${name}: ${foreign.message}`;
  if (pod === undefined) {
    if (creationFailure !== undefined) return `${name} has no pod: ${creationFailure}`;
    const [claim] = claims;
    return `${name} has no pod yet${claim === undefined ? '' : ` (claim ${claim.phase})`}`;
  }
  if (pod.isDeleting && !pod.isCutOff) return `pod ${pod.name} is stopping`;
  if (pod.isReady) return `pod ${pod.name} does not answer the operator`;
  return whyNotReady(pod);
}

export function whyNotReady(pod: PodFacts): string {
  const cause = findCause(pod);
  return `pod ${pod.name} is not ready${cause === undefined ? '' : `: ${cause}`}`;
}
