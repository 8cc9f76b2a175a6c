/**
 * The masters that one operation works on. Each master has its own groups, offsets and queues, so
 * requests go to each master directly.
 */
import { AdminError } from '../admin-error.ts';
import type { Connection } from '../connection.ts';
import { type BrokerProcess, type ClusterSelection, requireMasters } from './selection.ts';

export interface Masters extends Connection {
  /** Sorted by name; at least one. */
  readonly all: readonly BrokerProcess[];
  askAll<T>(question: (master: BrokerProcess) => Promise<T>): Promise<T[]>;
  addressOf(queue: { readonly brokerName: string }): string;
}

export async function lookUpMasters(
  connection: Connection,
  { cluster }: ClusterSelection = {},
): Promise<Masters> {
  return withMasters(connection, await requireMasters(connection, { cluster }));
}

export function withMasters(connection: Connection, all: readonly BrokerProcess[]): Masters {
  return {
    ...connection,
    all,
    askAll: (question) => Promise.all(all.map(question)),
    addressOf: ({ brokerName }) => {
      const master = all.find((one) => one.brokerName === brokerName);
      if (master !== undefined) return master.address;
      throw new AdminError('NotFound', `Broker ${brokerName} has no master now`);
    },
  };
}
