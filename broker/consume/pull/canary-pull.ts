/** Starts a pull of a group with a canary, in the way that `canary/canary-pulls.ts` has chosen. */
import { Failure, MASTER_ID } from '../../../protocol/mod.ts';
import { NO_ANSWER } from '../../../remoting/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import type { CanaryPull } from '../../features/canary/canary-pulls.ts';
import { ActivePull } from './active-pull.ts';
import type { PullParameters } from './pull-parts.ts';
import { requireMode } from './pull-permit.ts';
import type { PullHandlerParts } from './pull-request.ts';
import type { PullTerms } from './pull-terms.ts';

export function startCanaryPull(
  parts: PullHandlerParts,
  terms: PullTerms,
  asked: PullParameters,
  canary: CanaryPull | Promise<void>,
): typeof NO_ANSWER | Promise<typeof NO_ANSWER> {
  if (canary instanceof Promise) {
    return canary.then(() => {
      throw new Failure('FlowControl', 'The canary of this group is new: pull again');
    });
  }
  const { connection, deadlineMs, startMs } = asked;
  const { mode } = terms.permit(asked.queueId, connection.remote);
  const start = (): typeof NO_ANSWER => {
    requireMode(terms.permit(asked.queueId, connection.remote).mode, mode);
    new ActivePull(parts, terms, {
      ...asked,
      canary,
      deadlineMs: canary.waitMsMax === 0 ? 0 : Math.min(deadlineMs, startMs + canary.waitMsMax),
      // Keep the consumer on the master, because only the master knows what each consumer was given.
      translate: (outcome) => ({ ...outcome, nextBrokerId: MASTER_ID }),
    }).start();
    return NO_ANSWER;
  };
  if (canary.pauseMs === 0 || deadlineMs === 0) return start();
  return sleep(parts.clock, canary.pauseMs).then(() => connection.goOn(true, start));
}
