/**
 * Charges a host for the records and keys that its broker visits, at the host's `prices`. It wraps
 * methods of one started store, so real brokers pay nothing, and earlier releases can be metered too.
 *
 * A key is a topic or light queue that is looked up, or an entry of a record that is read or copied.
 * A loop over a table in memory that does not use the store is free.
 */
import type { Broker } from '../../../broker/mod.ts';
import type { Host } from '../host.ts';

/** Records are not decoded here, so their number and their entries are estimated from sizes. */
const RECORD_BYTES = 256;
const KEY_BYTES = 64;

export function meterBroker(host: Host, { store }: Pick<Broker, 'store'>): void {
  const charge = (records: number, keys: number): void =>
    host.work(records * host.prices.recordUs + keys * host.prices.keyUs);
  const chargeKey = (): void => charge(0, 1);
  afterCalls(store, 'findRecord', (record) => charge(1, (record?.readInt32BE(0) ?? 0) / KEY_BYTES));
  afterCalls(store, 'read', (_, [, read]) => charge(read.messages, 0));
  afterCalls(store, 'append', () => charge(1, 0));
  afterCalls(store, 'appendRecords', (rest, [, start]) =>
    charge((rest - start) / RECORD_BYTES, (rest - start) / KEY_BYTES),
  );
  afterCalls(store, 'topic', chargeKey);
  afterCalls(store, 'queuesOf', chargeKey);
  afterCalls(store.light, 'find', chargeKey);
  afterCalls(store.light, 'nextOffset', chargeKey);
}

function afterCalls<N extends string, T extends Record<N, (...args: never[]) => unknown>>(
  owner: T,
  name: N,
  onCall: (result: ReturnType<T[N]>, args: Parameters<T[N]>) => void,
): void {
  const method = owner[name];
  const metered = (...args: Parameters<T[N]>): unknown => {
    const result = method.apply(owner, args) as ReturnType<T[N]>;
    onCall(result, args);
    return result;
  };
  Object.assign(owner, { [name]: metered });
}
