/** Answers the requests of replicas about timers. */
import { timerMetrics } from '../../../protocol/bodies/mod.ts';
import { type brokerRequests, Failure } from '../../../protocol/mod.ts';
import type { Handlers } from '../../../remoting/mod.ts';
import type { TimerCounts } from './timer-counts.ts';
import type { Timers } from './timers.ts';

type Names = 'GET_TIMER_CHECK_POINT' | 'GET_TIMER_METRICS';

export interface TimerHandlerParts {
  readonly timers: Timers | undefined;
  readonly timerCounts: TimerCounts;
}

export function timerHandlers({
  timers,
  timerCounts,
}: TimerHandlerParts): Pick<Handlers<typeof brokerRequests>, Names> {
  const requireTimers = (): Timers => {
    if (timers !== undefined) return timers;
    throw new Failure('InternalError', 'This broker has no timers: timerWheelEnable is false');
  };
  return {
    GET_TIMER_CHECK_POINT: () => ({ body: requireTimers().checkpoint() }),
    GET_TIMER_METRICS: () => {
      requireTimers();
      return { body: timerMetrics.encode(timerCounts.toBody()) };
    },
  };
}
