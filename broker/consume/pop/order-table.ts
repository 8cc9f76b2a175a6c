/** The content of `consumerOrderInfo.json`, by which order locks pass from and to RocketMQ. */
import type { OrderInfo, OrderInfoTable } from '../../../protocol/bodies/mod.ts';
import type { GroupQueue } from './state.ts';

export class OrderTable {
  readonly #table = new Map<string, Map<number, OrderInfo>>();
  isUnsaved = false;

  set({ topic, group, queueId }: GroupQueue, lock: OrderInfo | undefined): void {
    const key = `${topic}@${group}`;
    const locks = this.#table.get(key) ?? new Map<number, OrderInfo>();
    if (locks.get(queueId) === lock) return;
    if (lock === undefined) locks.delete(queueId);
    else locks.set(queueId, lock);
    if (locks.size === 0) this.#table.delete(key);
    else this.#table.set(key, locks);
    this.isUnsaved = true;
  }

  load({ table }: OrderInfoTable): void {
    for (const [key, locks] of table) this.#table.set(key, new Map(locks));
  }

  toBody(): OrderInfoTable {
    return { table: this.#table };
  }
}
