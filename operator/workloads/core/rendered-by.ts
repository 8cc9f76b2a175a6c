/**
 * Delays the pod restarts that an operator upgrade causes. A new operator may render different pod
 * templates from the same spec. A component then keeps its serving pods until the cluster allows it to
 * replace them. Pure.
 *
 * Invariant: a change by a person is never delayed. Whenever all pods are up to date, the status
 * records the inputs of their templates. Pods are kept only while these inputs stay the same.
 */
import { annotations, type NameServerStatus } from '../../../manifest/mod.ts';
import { canonicalHash, controllerOf, type KubeObject, timeText } from '../../kube/mod.ts';

export type RenderedBy = NonNullable<NameServerStatus['renderedBy']>;

type Rendering = Omit<RenderedBy, 'since'>;

interface Component extends KubeObject {
  readonly status?: { readonly renderedBy?: RenderedBy };
}

/** `referred` holds the values that the pod templates take from other objects. */
export function renderingOf(
  { metadata }: KubeObject,
  operator: string,
  referred?: unknown,
): Rendering {
  const restartedAt = metadata.annotations?.[annotations.restartedAt.name];
  return {
    operator,
    inputs: canonicalHash({ generation: metadata.generation, restartedAt, referred }),
  };
}

export function keepsPods(component: Component, { operator, inputs }: Rendering): boolean {
  return (
    controllerOf(component)?.kind === 'RocketMQCluster' &&
    isOfFormerOperator(component, operator) &&
    component.status?.renderedBy?.inputs === inputs &&
    !hasTurn(component, operator)
  );
}

export function isOfFormerOperator({ status }: Component, operator: string): boolean {
  return status?.renderedBy !== undefined && status.renderedBy.operator !== operator;
}

export function hasTurn({ metadata }: KubeObject, operator: string): boolean {
  return metadata.annotations?.[annotations.turn.name] === operator;
}

/** Builds `status.renderedBy`. Call this only if all pods have the newest templates. */
export function renderedNote({ status }: Component, now: Rendering, nowMs: number): RenderedBy {
  const before = status?.renderedBy;
  return { ...now, since: before?.operator === now.operator ? before.since : timeText(nowMs) };
}
