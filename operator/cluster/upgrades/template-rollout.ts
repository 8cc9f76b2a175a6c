/**
 * Rolls out the pod templates of a new operator version to a cluster, one component at a time. If a
 * component's templates have not changed, it reports that in its first reconcile and is skipped. Pure.
 */
import { annotations } from '../../../manifest/mod.ts';
import { hasTurn, isOfFormerOperator } from '../../workloads/core/rendered-by.ts';
import { type LiveComponent, liveChild } from '../components.ts';

export interface TemplateRollout {
  /** The component to update next; undefined while another component is being updated. */
  readonly next?: LiveComponent | undefined;
  readonly isUnderWay: boolean;
  /** When the last component finished its update; 0 if none has finished. */
  readonly endedMs: number;
}

/** `components` must be in upgrade order. A component is updated only when it is ready. */
export function templateRolloutOf(
  components: readonly LiveComponent[],
  operator: string,
): TemplateRollout {
  const left = components.filter((one) => isOfFormerOperator(one, operator) && !isAtRest(one));
  if (left.some((one) => hasTurn(one, operator))) return { isUnderWay: true, endedMs: 0 };
  const next = left.find((one) => liveChild(one).isReady);
  const ends = components
    .filter((one) => hasTurn(one, operator) && !isOfFormerOperator(one, operator))
    .flatMap(({ status }) => status?.renderedBy?.since ?? [])
    .map((since) => Date.parse(since));
  return { next, isUnderWay: next !== undefined && ends.length > 0, endedMs: Math.max(0, ...ends) };
}

/** Whether the component is paused, suspended or being deleted. Other components do not wait for it. */
function isAtRest({ metadata, status }: LiveComponent): boolean {
  const isPaused = metadata.annotations?.[annotations.paused.name] === 'true';
  return isPaused || status?.phase === 'Suspended' || metadata.deletionTimestamp !== undefined;
}
