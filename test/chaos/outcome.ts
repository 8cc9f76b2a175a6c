/** What all clients of a cluster have seen, and what they are promised. */
import { isSearch } from '../form.ts';
import type { Cluster } from './cluster.ts';
import type { Account, Balance } from './ledger.ts';
import type { Findings, Models } from './models.ts';

/** `acknowledged` and `lost` are those of the ledger and of the models together. */
export type Outcome = Balance & Omit<Findings, 'messages'>;

/**
 * The 100 ms of commits that may be lost are timed by the client. Only the search runs alone, so
 * that a pause of the client does not lengthen them.
 */
export const promised = {
  lost: 0,
  disordered: 0,
  skipped: 0,
  undone: 0,
  ...(isSearch && { rewound: 0 }),
};

/** Ends the clients. Prints the servers' logs if a promise is broken. */
export async function settle(cluster: Cluster, ledger: Account, models: Models): Promise<Outcome> {
  const [balance, { messages, ...findings }] = await Promise.all([ledger.close(), models.close()]);
  const outcome = {
    ...balance,
    ...findings,
    acknowledged: balance.acknowledged + messages,
    lost: balance.lost + findings.lost,
  };
  const isBroken = Object.keys(promised).some((name) => outcome[name as keyof typeof promised] > 0);
  if (isBroken) console.log(cluster.story(400));
  return outcome;
}
