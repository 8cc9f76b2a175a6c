/** Connects the parts that count, share and show what tenants use. */
import type { Base, Core } from './core.ts';
import { StoreCounts } from './limits/counts.ts';
import { observeUse, useHandlers } from './limits/shown-use.ts';
import { UseSharing } from './limits/use-sharing.ts';
import type { Transactions } from './transactions/transactions.ts';

export function createTenantUse(base: Base, core: Core, transactions: Transactions) {
  const { runtime, config, store, metrics } = base;
  const { accounts, connections, delays, tableLimits, timerCounts, topics, users } = core.tables;
  const { nameServers, otherBrokers } = core;
  const { role } = core.group;
  const sharing = new UseSharing({
    runtime,
    config,
    accounts,
    tableLimits,
    role,
    nameServers,
    otherBrokers,
  });
  const counts = new StoreCounts({
    runtime,
    accounts,
    store,
    topics,
    delays,
    timerCounts,
    transactions,
  });
  const shown = { accounts, connections, sharing, tableLimits, users };
  // A slave may have got a retry topic before its group.
  role.onChange(() => tableLimits.recount());
  return {
    handlers: useHandlers(shown),
    start(): void {
      observeUse(shown, metrics, role);
      if (!config.authenticationEnabled) return;
      counts.start();
      sharing.start();
    },
    stop(): void {
      counts.stop();
      sharing.stop();
    },
  };
}
