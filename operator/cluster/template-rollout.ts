/**
 * Rolls out the pod templates of a new operator to the components of a cluster, one component at a
 * time. A component whose templates have not changed needs no turn, and reports that at its first
 * reconcile. Pure.
 */
import { annotations } from '../../manifest/mod.ts';
import { hasTurn, isOfFormerOperator } from '../workload/rendered-by.ts';
import { type LiveComponent, liveChild } from './components.ts';

export interface TemplateRollout {
  /** The component whose turn is next; undefined during the turn of another component. */
  readonly next?: LiveComponent | undefined;
  readonly isUnderWay: boolean;
  /** When the last turn of a component ended; 0 if none has. */
  readonly endedMs: number;
}

/** `components` are in the order of upgrades. A component gets its turn only when it is ready. */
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

/** Whether the component replaces no pods now, so that other components must not wait for it. */
function isAtRest({ metadata, status }: LiveComponent): boolean {
  const isPaused = metadata.annotations?.[annotations.paused.name] === 'true';
  return isPaused || status?.phase === 'Suspended' || metadata.deletionTimestamp !== undefined;
}
