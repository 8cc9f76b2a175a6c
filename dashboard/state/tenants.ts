/**
 * The tenants of the cluster, read from all masters every few seconds. Fails closed: a tenant has only
 * the prefixes and grants on which the masters agree, and none after `STALE_MS` without an answer.
 */
import { clusterUseOf } from '../../client/mod.ts';
import type { TenantInfo, TenantLimit } from '../../protocol/bodies/mod.ts';
import type { Runtime, Timer } from '../../runtime/mod.ts';
import type { GrantedTopic } from '../api/roles.ts';
import { gather, type LiveMasters } from './masters.ts';

const PERIOD_MS = 5000;
const STALE_MS = 30_000;
/** Limited, because each call for a person names the granted topics. */
const RECEIVED_MAX = 200;

export class Tenants {
  readonly #runtime: Runtime;
  readonly #masters: () => LiveMasters;
  readonly #timer: Timer;
  #all: ReadonlyMap<string, TenantInfo> = new Map();
  #received: ReadonlyMap<string, readonly GrantedTopic[]> = new Map();
  /** When the reading of `#all` began. */
  #readMs = -Infinity;

  constructor(runtime: Runtime, masters: () => LiveMasters) {
    this.#runtime = runtime;
    this.#masters = masters;
    this.#timer = runtime.clock.every(PERIOD_MS, () => void this.refresh());
  }

  get all(): ReadonlyMap<string, TenantInfo> {
    return this.#runtime.clock.monotonicMs() - this.#readMs < STALE_MS ? this.#all : new Map();
  }

  /** What the people of a tenant reach now. */
  reachOf(tenant = '') {
    const prefixes = this.all.get(tenant)?.prefixes;
    return { prefixes, received: prefixes && this.#received.get(tenant) };
  }

  refresh(): Promise<void> {
    return this.#read().catch((error: unknown) =>
      this.#runtime.internalErrors.contain('reading the tenants', error),
    );
  }

  /** Empty while a broker group is silent, because a part of a sum would mislead. */
  async readUse(): Promise<ReadonlyMap<string, Record<TenantLimit, number>>> {
    const masters = this.#masters();
    const { gaps, rows } = await gather(masters, async ({ address }) => [
      await masters.direct.tenantUse(address),
    ]);
    return clusterUseOf(gaps.length === 0 ? rows : []);
  }

  stop(): void {
    this.#timer.cancel();
  }

  async #read(): Promise<void> {
    const startMs = this.#runtime.clock.monotonicMs();
    const masters = this.#masters();
    const { rows } = await gather(masters, async ({ address }) => [
      await masters.direct.tenants(address),
    ]);
    if (rows.length === 0 || startMs < this.#readMs) return;
    this.#all = agreedTenants(rows);
    this.#received = usableGrants([...this.#all.values()]);
    this.#readMs = startMs;
  }
}

/** A master without any tenant, such as an older or a new master, is ignored. */
export function agreedTenants(
  answers: readonly (readonly TenantInfo[])[],
): Map<string, TenantInfo> {
  const count = answers.filter((tenants) => tenants.length > 0).length;
  const agreed = new Map<string, TenantInfo>();
  for (const [name, [first, ...others]] of Map.groupBy(answers.flat(), (one) => one.name)) {
    if (first === undefined || others.length + 1 < count) continue;
    const prefixes = first.prefixes.filter((one) =>
      others.every((it) => it.prefixes.includes(one)),
    );
    const theirs = others.map((it) => new Map(it.received.map((one) => [one.topic, one.actions])));
    const received = first.received.flatMap(({ actions: all, tenant, topic }) => {
      const actions = all.filter((one) => theirs.every((it) => it.get(topic)?.includes(one)));
      return actions.length === 0 ? [] : { actions, tenant, topic };
    });
    agreed.set(name, { ...first, prefixes, received });
  }
  return agreed;
}

/** By receiver. Owners with few grants come first, so that no owner can push out other owners. */
export function usableGrants(tenants: readonly TenantInfo[]): Map<string, GrantedTopic[]> {
  const owners = new Map(
    tenants.flatMap(({ given, name }) => given.map(({ topic }) => [topic, name])),
  );
  return new Map(
    tenants.map(({ name, received }) => {
      const byOwner = [...Map.groupBy(received, ({ topic }) => owners.get(topic)).values()];
      const sorted = byOwner.sort((one, other) => one.length - other.length).flat();
      return [
        name,
        sorted.slice(0, RECEIVED_MAX).map(({ actions, topic }) => ({ actions, topic })),
      ];
    }),
  );
}
