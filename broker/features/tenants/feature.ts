/** What tenants use of their limits, here and at the other broker groups. */
import { retryTopic } from '../../../protocol/mod.ts';
import { forgetTopic } from '../../kernel/deletions.ts';
import type { Feature } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { openDelays } from '../../send/delays/feature.ts';
import { openTimers } from '../../send/timers/feature.ts';
import { openTransactions } from '../../send/transactions/feature.ts';
import { StoreCounts } from './counts.ts';
import { journalRoom } from './journaled-requests.ts';
import { observeUse, useHandlers } from './shown-use.ts';
import { UseSharing } from './use-sharing.ts';

export function openTenants(kernel: Kernel): Feature {
  const { accounts, config, diskShares, features, metrics, role, shares, tableLimits } = kernel;
  const sharing = new UseSharing(kernel);
  const counts = new StoreCounts({
    ...kernel,
    delays: features.require(openDelays).delays,
    timers: features.require(openTimers).timers,
    halves: features.require(openTransactions).transactions.halves,
    disk: diskShares,
  });
  const shown = { ...kernel, sharing };
  // Count again after a role change. As a slave, this broker may have received a retry topic before the
  // group that it belongs to.
  role.onChange(() => tableLimits.recount());
  observeUse(shown, metrics, role);
  metrics.gantry_tenant_busy_seconds_total.observe(() =>
    Array.from(shares.tenants, ([tenant, { usedMs }]) => ({
      labels: { tenant },
      value: usedMs / 1000,
    })),
  );
  return {
    handlers: useHandlers(shown),
    ...journalRoom(accounts, diskShares),
    services: {
      background: {
        start() {
          if (!config.authenticationEnabled) return;
          counts.start();
          sharing.start();
        },
        stop() {
          counts.stop();
          sharing.stop();
        },
      },
    },
    deleteProgress(group) {
      removeRetries(kernel, group);
      return true;
    },
  };
}

/** Removes the retry topic of a tenant's group, to free its quota. Dead letters are kept. */
function removeRetries(kernel: Kernel, group: string): void {
  const { accounts, offsets, topics } = kernel;
  const retries = accounts.findOwner(group) && topics.find(retryTopic(group));
  // The POP retry topic of another group may have the same name.
  if (retries === undefined || offsets.hasOthers(retries.name, group)) return;
  topics.remove(retries.name);
  forgetTopic(kernel, retries);
}
