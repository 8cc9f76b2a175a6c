/**
 * Counts the topics and groups of tenants across all broker groups. A key is a kind and a name, such as
 * `queues shop%orders`. Each key counts once, with the highest amount that any broker group has for it.
 * So copying an existing topic or group to another broker group never exceeds a limit.
 *
 * Each broker keeps a list of its changed keys, and the other brokers read that list. When the list is
 * twice as long as the table of keys, the broker starts a new list with all current keys.
 */
import type { NameChanges } from '../../../protocol/bodies/mod.ts';
import type { Accounts, Use } from './accounts.ts';

const COUNTED = ['topics', 'queues', 'groups'] as const;
export type Key = `${(typeof COUNTED)[number] | 'keptMs'} ${string}`;

const PAGE_KEYS = 1000;

type Amounts = Map<string, number>;

export class ClusterNames {
  readonly #accounts: Accounts;
  readonly #own: Amounts = new Map();
  /** The other groups' amounts. `unconfirmed`: old keys not yet seen in that group's new list. */
  readonly #others = new Map<string, { amounts: Amounts; unconfirmed: Set<string> }>();
  #changed: string[] = [];
  /** The position of the first key in `#changed`. */
  #start = 1;

  constructor(accounts: Accounts) {
    this.#accounts = accounts;
  }

  amountOf(key: string): number {
    let amount = this.#own.get(key) ?? 0;
    for (const { amounts } of this.#others.values()) {
      amount = Math.max(amount, amounts.get(key) ?? 0);
    }
    return amount;
  }

  findUse(key: string): Use | undefined {
    const kind = COUNTED.find((one) => key.startsWith(one));
    return kind && this.#accounts.findOwner(key.slice(kind.length + 1))?.[kind];
  }

  set(key: Key, amount: number): void {
    if ((this.#own.get(key) ?? 0) === amount) return;
    this.#put(this.#own, key, amount);
    if (this.#changed.push(key) > 2 * this.#own.size + PAGE_KEYS) this.#beginList();
  }

  /** Forgets this broker's keys. Charges the other broker groups' keys to their tenants again. */
  reset(): void {
    this.#own.clear();
    this.#beginList();
    for (const account of this.#accounts.all.values()) {
      for (const kind of COUNTED) account[kind].counted = 0;
    }
    const keys = [...this.#others.values()].flatMap(({ amounts }) => [...amounts.keys()]);
    for (const key of new Set(keys)) this.#count(key, this.amountOf(key));
  }

  changesFrom(position: number): NameChanges {
    const first = Math.max(0, position - this.#start);
    const keys = this.#changed.slice(first, first + PAGE_KEYS);
    return {
      amounts: new Map(keys.map((key) => [key, this.#own.get(key) ?? 0])),
      hasMore: first + keys.length < this.#changed.length,
      isFirst: position < this.#start,
      position: this.#start + first + keys.length,
    };
  }

  take(group: string, { amounts, hasMore, isFirst }: NameChanges): void {
    const other = this.#others.get(group) ?? { amounts: new Map(), unconfirmed: new Set() };
    this.#others.set(group, other);
    if (isFirst) other.unconfirmed = new Set(other.amounts.keys());
    for (const [key, amount] of amounts) {
      this.#put(other.amounts, key, amount);
      other.unconfirmed.delete(key);
    }
    if (hasMore) return;
    for (const key of other.unconfirmed) this.#put(other.amounts, key, 0);
    other.unconfirmed.clear();
  }

  forget(group: string): void {
    this.take(group, { amounts: new Map(), hasMore: false, isFirst: true, position: 0 });
    this.#others.delete(group);
  }

  #put(amounts: Amounts, key: string, amount: number): void {
    const before = this.amountOf(key);
    if (amount > 0) amounts.set(key, amount);
    else amounts.delete(key);
    this.#count(key, this.amountOf(key) - before);
  }

  #count(key: string, change: number): void {
    const use = this.findUse(key);
    if (use !== undefined) use.counted += change;
  }

  #beginList(): void {
    this.#start += this.#changed.length + 1;
    this.#changed = [...this.#own.keys()];
  }
}
