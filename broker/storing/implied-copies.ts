/**
 * How many copies of a message a broker's declared role implies. A number in the settings is a
 * person's choice, and always wins.
 *
 * - A `SYNC_MASTER` waits for one slave.
 * - A master whose settings name no other broker waits for its disk.
 * - A group with controllers needs a majority once three brokers are declared or have been in sync. Each
 *   store saves the size that was reached, so the need survives restarts and elections. It falls only
 *   when a person removes brokers from the controllers. Two brokers need one, or they could not fail over.
 */
import type { DefaultInputs, Derived } from '../../runtime/config/mod.ts';

/** The value of `minInSyncReplicas` that leaves the number to the size of the group. */
export const BY_GROUP_SIZE = 0;

const MAJORITY_FROM = 3;

export const impliedInSyncReplicas: Derived<number> = {
  says: '2 for a SYNC_MASTER without elections, otherwise 1',
  of: (known) => (hasFixedRole(known, 'SYNC_MASTER') ? 2 : 1),
};

export const impliedFlush: Derived<'SYNC_FLUSH' | 'ASYNC_FLUSH'> = {
  says: 'SYNC_FLUSH for a master that may be the only broker of its group, otherwise ASYNC_FLUSH',
  of: (known) => (declaresOtherBrokers(known) ? 'ASYNC_FLUSH' : 'SYNC_FLUSH'),
};

interface Declared {
  readonly minInSyncReplicas: number;
  readonly allAckInSyncStateSet: boolean;
}

/** With controllers: how many brokers must be in sync for the master to take messages. */
export function inSyncMinOf(declared: Declared, groupSize = 0): number {
  if (declared.minInSyncReplicas !== BY_GROUP_SIZE) return declared.minInSyncReplicas;
  const needsMajority = declared.allAckInSyncStateSet && groupSize >= MAJORITY_FROM;
  return needsMajority ? Math.floor(groupSize / 2) + 1 : 1;
}

function declaresOtherBrokers(known: DefaultInputs): boolean {
  if (known.text('enableDLegerCommitLog') === 'true') {
    return known.text('dLegerPeers').split(';').filter(Boolean).length > 1;
  }
  const counts =
    known.text('enableControllerMode') === 'true'
      ? ['totalReplicas', 'minInSyncReplicas', 'inSyncReplicas']
      : ['inSyncReplicas'];
  return hasFixedRole(known, 'SLAVE') || counts.some((option) => known.integer(option) > 1);
}

function hasFixedRole(known: DefaultInputs, role: string): boolean {
  const isElected = ['enableControllerMode', 'enableDLegerCommitLog'].some(
    (option) => known.text(option) === 'true',
  );
  return !isElected && known.text('brokerRole') === role;
}
