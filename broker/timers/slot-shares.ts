/**
 * Bounds the timers that one tenant has in a slot. Slots are delivered in order, so a crowded one would
 * delay the timers of all tenants. Further messages of that tenant get the next slot with room.
 *
 * Bound: `SLOTS_MAX` counts for a tenant, of which the oldest is dropped. They are not stored.
 */
import type { BrokerConfig } from '../config.ts';

const SLOTS_MAX = 16_384;

export interface OwnersPort {
  readonly all: ReadonlyMap<string, unknown>;
  findOwner(topic: string): { readonly name: string } | undefined;
}

export class SlotShares {
  readonly #config: BrokerConfig;
  readonly #tenants: OwnersPort;
  readonly #counts = new Map<string, Map<number, number>>();

  constructor(config: BrokerConfig, tenants: OwnersPort) {
    this.#config = config;
    this.#tenants = tenants;
  }

  /** Returns the start of the slot for a message that asks for the one at `outMs`. */
  take(topic: string, outMs: number): number {
    const { tenantTimersPerSecond, timerPrecisionMs } = this.#config;
    const isShared = this.#tenants.all.size > 1 && tenantTimersPerSecond > 0;
    const owner = isShared ? this.#tenants.findOwner(topic) : undefined;
    if (owner === undefined) return outMs;
    const counts = this.#counts.get(owner.name) ?? new Map<number, number>();
    if (counts.size === 0) this.#counts.set(owner.name, counts);
    const countMax = (tenantTimersPerSecond * timerPrecisionMs) / 1000;
    let slotMs = outMs;
    while ((counts.get(slotMs) ?? 0) >= countMax) slotMs += timerPrecisionMs;
    counts.set(slotMs, (counts.get(slotMs) ?? 0) + 1);
    if (counts.size > SLOTS_MAX) counts.delete(counts.keys().next().value as number);
    return slotMs;
  }
}
