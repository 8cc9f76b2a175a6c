/**
 * Reports when a broker refuses an SQL92 filter. Such a broker refuses every pull, so the consumer
 * would otherwise look healthy but receive nothing.
 */

import { RemoteRefusal } from '../../network/remoting/mod.ts';
import { checkClientRequest } from '../../protocol/bodies/mod.ts';
import { brokerRequests, Failure } from '../../protocol/mod.ts';
import { findFilterProblem } from '../session/causes.ts';
import type { Session } from '../session/session.ts';
import { unlessRefused } from '../session/unless-refused.ts';
import { type Subscription, subscriptionData } from './subscription.ts';

/**
 * Throws a `Failure` if a broker of the topic refuses the filter. Asks every broker, because each has
 * its own options. For brokers that are unreachable now, the session reports a refusal later.
 */
export async function requireUsableFilter(
  session: Session,
  group: string,
  subscription: Subscription,
): Promise<void> {
  if (subscription.type === 'TAG') return;
  const { clientId, remoting, routes } = session;
  const route = await unlessRefused(routes.find(subscription.topic));
  const body = checkClientRequest.encode(
    {
      ...checkClientRequest.fallback(),
      clientId,
      group,
      subscriptionData: subscriptionData(subscription),
    },
    'standard',
  );
  const addresses = route?.brokers.flatMap((broker) => [...broker.addresses.values()]) ?? [];
  const checks = addresses.map(async (address) => {
    const asked = remoting.request(address, brokerRequests.CHECK_CLIENT_CONFIG, {
      header: {},
      body,
    });
    const problem = await asked.then(() => undefined, findProblem);
    if (problem === undefined) {
      await unlessRefused(asked);
      return;
    }
    const message = `Cannot subscribe to "${subscription.topic}" at ${address}: ${problem}`;
    throw new Failure('SubscriptionUnparsable', message);
  });
  await Promise.all(checks);
}

function findProblem(error: unknown): string | undefined {
  return error instanceof RemoteRefusal ? findFilterProblem(error) : undefined;
}
