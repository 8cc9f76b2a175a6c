/** If a pull needs a subscription that the broker lacks, asks the client to send it and pull again. */

import type { Handlers, Request } from '../../../network/remoting/mod.ts';
import { type brokerRequests, Failure, PULL_FLAG } from '../../../protocol/mod.ts';
import type { SubscriptionRefresh } from '../../clients/subscription-refresh.ts';

type Table = typeof brokerRequests;
type PullRequest = Request<Table, 'PULL_MESSAGE'>;

export function withMissingHeartbeats(
  refresh: SubscriptionRefresh,
  { PULL_MESSAGE: pull }: Handlers<Table>,
): Partial<Handlers<Table>> {
  return {
    PULL_MESSAGE: (request) => {
      const { connection, header } = request;
      const reading = { group: header.consumerGroup, topic: header.topic };
      try {
        const response = pull(request);
        if (isOfPushConsumer(header.sysFlag)) refresh.askIfStranger(reading, connection);
        return response;
      } catch (error) {
        if (!lacksHeartbeat(refresh, request, error)) throw error;
        const asked = refresh.ask(reading, connection);
        if (!isOfPushConsumer(header.sysFlag)) throw error;
        return asked.then((hasHelped) => {
          // Use `FlowControl`: a Java client retries it after 20 ms, but other refusals after 1 s.
          throw hasHelped
            ? new Failure('FlowControl', 'The subscription is new: pull again')
            : error;
        });
      }
    },
  };
}

/** Recognizes a push consumer's pull by its flags: it may wait, and it carries no subscription. */
export function isOfPushConsumer(sysFlag: number): boolean {
  return (sysFlag & (PULL_FLAG.suspend | PULL_FLAG.subscription)) === PULL_FLAG.suspend;
}

function lacksHeartbeat(
  refresh: SubscriptionRefresh,
  { connection, header }: PullRequest,
  error: unknown,
): error is Failure {
  if (!(error instanceof Failure)) return false;
  const isOld = error.name === 'SubscriptionNotLatest';
  if (refresh.hasHeartbeat(header.consumerGroup, connection)) return isOld;
  return isOfPushConsumer(header.sysFlag) && (isOld || error.name === 'SubscriptionNotFound');
}
