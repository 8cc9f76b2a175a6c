/** Types and the deadline rule that all handlers of pulls share. */
import { waitMsMaxOf } from '../../../network/access/mod.ts';
import { PULL_FLAG } from '../../../protocol/mod.ts';
import type { ConsumerVersions } from '../../clients/consumer-versions.ts';
import type { OtherBrokers } from '../../clients/peers/other-brokers.ts';
import type { SubscriptionRefresh } from '../../clients/subscription-refresh.ts';
import type { BrokerConfig } from '../../config.ts';
import type { OffsetLimit } from '../../tables/offsets/offset-limit.ts';
import type { KnownTerms } from './known-terms.ts';
import type { PullParts } from './pull-parts.ts';
import type { PermitParts } from './pull-permit.ts';

export type PullName = 'PULL_MESSAGE' | 'LITE_PULL_MESSAGE';

export interface PullHandlerParts extends PullParts, PermitParts {
  readonly role: PullParts['role'] & PermitParts['role'];
  readonly otherBrokers: OtherBrokers;
  readonly subscriptionRefresh: SubscriptionRefresh;
  readonly knownTerms: KnownTerms;
  readonly versions: ConsumerVersions;
  readonly offsetLimit: OffsetLimit;
}

/** The time until which a pull may wait for messages; 0 if it must not wait. */
export function deadlineOf(
  { config }: { readonly config: BrokerConfig },
  startMs: number,
  sysFlag: number,
  suspendTimeoutMillis: number,
): number {
  if ((sysFlag & PULL_FLAG.suspend) === 0 || suspendTimeoutMillis <= 0) return 0;
  const waitMs = config.longPollingEnable ? suspendTimeoutMillis : config.shortPollingTimeMills;
  return startMs + Math.min(waitMs, waitMsMaxOf(config));
}
