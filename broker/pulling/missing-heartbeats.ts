/** If a pull's subscription is missing, asks the client for it. The client then pulls again. */
import { type brokerRequests, Failure, PULL_FLAG } from '../../protocol/mod.ts';
import type { Handlers, Request } from '../../remoting/mod.ts';
import type { SubscriptionRefresh } from '../clients/subscription-refresh.ts';

type Table = typeof brokerRequests;
type PullRequest = Request<Table, 'PULL_MESSAGE'>;

export function withMissingHeartbeats(
  refresh: SubscriptionRefresh,
  handlers: Partial<Handlers<Table>>,
): Partial<Handlers<Table>> {
  const { PULL_MESSAGE: pull } = handlers as Handlers<Table>;
  return {
    ...handlers,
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
          // A Java client retries 20 ms after `FlowControl`, but a second after other refusals.
          throw hasHelped
            ? new Failure('FlowControl', 'The subscription is new: pull again')
            : error;
        });
      }
    },
  };
}

/** A pull of a push consumer may wait, and does not state its subscription. */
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
