/** Quotas of users and topics for the messages that they send and receive. */
import { NO_BODY, parseOffsetMessageId } from '../../../protocol/mod.ts';
import { andThen } from '../../../runtime/mod.ts';
import type { Sharing, Step } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { RateQuotas } from './rate-quotas.ts';

interface Shared {
  readonly sendQuotas: RateQuotas;
  readonly receiveQuotas: RateQuotas;
}

export function openQuotas(kernel: Kernel): Sharing<Shared> {
  const { receive, send } = kernel.findLimits();
  const shared = {
    sendQuotas: new RateQuotas({ ...kernel, limits: send }, 'send'),
    receiveQuotas: new RateQuotas({ ...kernel, limits: receive }, 'receive'),
  };
  return { shared, step: countNamed(kernel, shared) };
}

/**
 * Counts the stored messages that a request names by an id or a key. Only the user's quota applies, so
 * that people can still inspect a topic that is at its limit.
 */
function countNamed({ store }: Kernel, { receiveQuotas, sendQuotas }: Shared): Step {
  return ({ quota: counted }, next) => {
    if (counted === 'none' || counted === 'inHandler') return next;
    const quotas = counted === 'sendsNamed' ? sendQuotas : receiveQuotas;
    return (request) => {
      const { userName } = request.connection;
      if (!quotas.limits(userName)) return next(request);
      quotas.requireCredit(undefined, userName);
      if (counted === 'receivesAnswer') {
        return andThen(next(request) as { readonly body?: Buffer }, (answer) => {
          quotas.countRecords(userName, answer.body ?? NO_BODY);
          return answer;
        });
      }
      // Count before the handler runs, because the message may be sent even if the request then fails.
      const { logOffset } = parseOffsetMessageId(request.command.fields['msgId'] ?? '');
      quotas.count(undefined, userName, 1, store.findRecord(logOffset)?.length ?? 0);
      return next(request);
    };
  };
}
