/**
 * Reports when a broker refuses an SQL92 filter. Such a broker refuses every pull, so the consumer
 * would otherwise look healthy but receive nothing.
 */

import { RemoteRefusal } from '../../network/remoting/mod.ts';
import { checkClientRequest } from '../../protocol/bodies/mod.ts';
import { brokerRequests, Failure, responseCodes } from '../../protocol/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { Session } from '../session/session.ts';
import { unlessRefused } from '../session/unless-refused.ts';
import { type Subscription, subscriptionData } from './subscription.ts';

const WARNING_MS = 60_000;

/**
 * Throws a `Failure` if a broker of the topic refuses the filter. Asks every broker, because each has
 * its own options. For brokers that are unreachable now, `FilterWarning` reports a refusal later.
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

export class FilterWarning {
  readonly #runtime: Runtime;
  readonly #subscription: Subscription;
  #nextMs = Number.NEGATIVE_INFINITY;

  constructor(runtime: Runtime, subscription: Subscription) {
    this.#runtime = runtime;
    this.#subscription = subscription;
  }

  note(error: unknown): void {
    const { clock, log } = this.#runtime;
    const { topic, type } = this.#subscription;
    const problem = type === 'SQL92' ? findProblem(error) : undefined;
    if (problem === undefined || clock.monotonicMs() < this.#nextMs) return;
    this.#nextMs = clock.monotonicMs() + WARNING_MS;
    log.warn('A broker refuses the filter, so its messages are not read', { topic, problem });
  }
}

/** Returns what is wrong with the filter, or undefined if the error has another cause. */
function findProblem(error: unknown): string | undefined {
  if (!(error instanceof RemoteRefusal)) return undefined;
  const { code, remark } = error;
  if (code === responseCodes.SUBSCRIPTION_PARSE_FAILED) return remark;
  // This refusal has no response code of its own, so it is recognized by its text.
  if (!remark.includes('does not support consumer to filter')) return undefined;
  return 'the broker does not filter by SQL92, it needs enablePropertyFilter=true';
}
