/**
 * A unit is the part of a workload that serves by itself and has one pod: a broker group, a name
 * server. Every kind of workload is a list of units. Plain data, so that plans are functions of it;
 * `undefined` is unknown, never "bad".
 */
import type { NameServerStatus, Phase, StalledReason } from '../../manifest/mod.ts';
import type { Settings } from '../admin/mod.ts';
import type { ClaimFacts } from './claim-facts.ts';
import type { NodeState } from './node-state.ts';
import { findCause, type PodFacts } from './pod-facts.ts';
import type { SetFacts } from './stateful-set-facts.ts';
import type { VolumeLoss } from './volumes/reach.ts';

export interface ObservedUnit {
  readonly name: string;
  /** Whether the spec asks for the unit; other units are being removed. */
  readonly isWanted: boolean;
  /** Name of the StatefulSet that makes its pod. */
  readonly setName: string;
  readonly set: SetFacts | undefined;
  readonly pod: PodFacts | undefined;
  readonly claims: readonly ClaimFacts[];
  /**
   * An object of another owner that has a name which the unit needs. While it exists, no object of
   * the unit is changed.
   */
  readonly foreign: Foreign | undefined;
  /** Why Kubernetes cannot create its pod or claims; looked up only while there is no pod. */
  readonly creationFailure: string | undefined;
  readonly node: NodeState;
  /** The zone of its node; looked up only if its StatefulSet has several pods. */
  readonly zone?: string | undefined;
  /** Present if no node can reach its volume. */
  readonly volumeLoss?: VolumeLoss | undefined;
  /** Whether its process answers and has the expected identity. */
  readonly answers: boolean | undefined;
  /** The current settings of its process. */
  readonly settings: Settings | undefined;
  readonly was: LastUnitStatus | undefined;
  /** The unit's place among units with the same data; absent if no other unit can replace it. */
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

/** What the last status says about a unit. */
export interface LastUnitStatus {
  readonly phase?: Phase;
  /** The last deletion of its pod by the operator. */
  readonly operation?: NonNullable<NameServerStatus['operation']>;
  /** The StatefulSet that is to be recreated without touching its pods. */
  readonly pendingRecreate?: { readonly uid: string };
}

/**
 * Extracts one unit's part from a status that has one phase and one operation for several units.
 */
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

/** Whether its process can be reached. */
export function isRunning<Unit extends Pick<ObservedUnit, 'pod'>>(
  unit: Unit,
): unit is Unit & { readonly pod: PodFacts & { readonly ip: string } } {
  const { pod } = unit;
  return pod !== undefined && !pod.isDeleting && pod.ip !== undefined;
}

/** Whether its pod is ready and its process answers. */
export function isServing({ pod, answers }: Pick<ObservedUnit, 'pod' | 'answers'>): boolean {
  return pod?.isReady === true && answers === true;
}

/** Whether the unit has never served. */
export function isNew({ was }: Pick<ObservedUnit, 'was'>): boolean {
  return was?.phase === undefined || was.phase === 'Pending' || was.phase === 'Creating';
}

/** Why the unit does not serve, for a person. */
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
