/** The requests that the brokers of a group, their controllers and name servers send each other. */

import type { Feature } from '../kernel/hooks.ts';
import type { Kernel } from '../kernel/kernel.ts';
import { openUsers } from '../security/users/feature.ts';
import { memberHandlers } from './registration/member-handlers.ts';
import { observeReplication } from './replication-gauges.ts';
import { copyHandlers, roleHandlers } from './replication-handlers.ts';

export function openReplication({ features, metrics, registration, replication }: Kernel): Feature {
  const { isFromBroker, lacksServerIdentity, securedStore } = features.require(openUsers);
  const { prepareCopy } = features;
  observeReplication(metrics, replication);
  return {
    handlers: {
      ...copyHandlers({ replication, prepareCopy, securedStore, isFromBroker }),
      ...roleHandlers(replication, lacksServerIdentity),
      ...memberHandlers(registration),
    },
    info: () => replication.runtimeInfo,
  };
}
