/** All requests that a broker answers. */
import { accessRequests } from './access.ts';
import { relayedRequests } from './client.ts';
import { consumerRequests } from './consumers.ts';
import { groupRequests } from './groups.ts';
import { liteRequests } from './lite.ts';
import { messagingRequests } from './messaging.ts';
import { operationRequests } from './operations.ts';
import { popRequests } from './pop.ts';
import { siteRequests } from './site.ts';
import { topicRequests } from './topics.ts';

/** Without this explicit type, the package's declaration files would contain every row twice. */
type BrokerRequests = typeof messagingRequests &
  typeof popRequests &
  typeof liteRequests &
  typeof consumerRequests &
  typeof topicRequests &
  typeof groupRequests &
  typeof relayedRequests &
  typeof operationRequests &
  typeof accessRequests &
  typeof siteRequests;

export const brokerRequests: BrokerRequests = {
  ...messagingRequests,
  ...popRequests,
  ...liteRequests,
  ...consumerRequests,
  ...topicRequests,
  ...groupRequests,
  ...relayedRequests,
  ...operationRequests,
  ...accessRequests,
  ...siteRequests,
};
