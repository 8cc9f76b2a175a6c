/** Transactions: a half message waits until its producer commits it or rolls it back. */

import type { Sharing } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { openDelays } from '../delays/feature.ts';
import { openTimers } from '../timers/feature.ts';
import { fastEnd } from './fast-end.ts';
import { endHandlers, resumeHandlers } from './handlers.ts';
import { observeTransactions, sumUndecided } from './transaction-metrics.ts';
import { Transactions } from './transactions.ts';

interface Shared {
  readonly transactions: Transactions;
}

export function openTransactions(kernel: Kernel): Sharing<Shared> {
  const { clock, features, metrics, producers, role } = kernel;
  const { delayTopic } = features.require(openDelays);
  const { timerTopic } = features.require(openTimers);
  const { disk: diskLimits, requireShare } = kernel.findLimits();
  const transactions = new Transactions({
    ...kernel,
    diskLimits,
    requireShare,
    delayTopic,
    timerTopic,
  });
  role.whileMaster(transactions);
  observeTransactions(metrics, clock, transactions);
  const parts = { ...kernel, transactions, owners: producers.owners };
  return {
    shared: { transactions },
    handlers: { ...endHandlers(parts), ...resumeHandlers(parts) },
    fastHandlers: { END_TRANSACTION: fastEnd(parts) },
    info() {
      const { givenUp, oldestOpenMs, open } = sumUndecided(transactions, clock.wallMs());
      return {
        // With those that are given up. A broker must not be removed while it has any.
        openTransactions: String(transactions.openCount),
        // Without them. Absent while the broker does not know the number.
        ...(transactions.isLoaded && { pendingTransactions: String(open) }),
        givenUpTransactions: String(givenUp),
        oldestOpenTransactionMs: String(oldestOpenMs),
      };
    },
    load: () => (role.isMaster ? transactions.load() : undefined),
    services: { serving: { stop: () => transactions.stop() } },
  };
}
