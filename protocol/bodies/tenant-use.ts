/** How much of their limits tenants use (ADR 62). */
import { type BodyOf, body, bool, codec, maybe, tableOf, text, whole } from '../codecs/body.ts';
import { TENANT_LIMITS, type TenantLimit } from './tenants.ts';

/** The usage on one broker, by tenant and then by the names in `TENANT_LIMITS`. */
export const tenantUse = codec(tableOf(tableOf(whole)));
export type TenantUse = ReadonlyMap<string, ReadonlyMap<string, number>>;

/** Changes in usage, by name (see `broker/features/tenants/cluster-names.ts`). An amount of 0 removes a key. */
const nameChanges = body({
  amounts: tableOf(whole),
  hasMore: bool,
  isFirst: bool,
  position: whole,
});
export type NameChanges = BodyOf<typeof nameChanges>;

/** A broker's report of tenant usage to the other brokers. Figures that are 0 are left out. */
export const useReport = body({
  /** The rates that the broker asks for. */
  demand: tableOf(tableOf(whole)),
  names: maybe(nameChanges),
  /** Identifies the broker's process. `names.position` is valid only for that process. */
  process: text,
  use: tableOf(tableOf(whole)),
});
export type UseReport = BodyOf<typeof useReport>;

export const TENANT_LIMIT_NAMES = Object.keys(TENANT_LIMITS) as readonly TenantLimit[];

/** For these limits, usage is summed over the broker groups. For the others, the maximum counts. */
export const SUMMED_LIMITS: ReadonlySet<TenantLimit> = new Set([
  'liteTopics',
  'timers',
  'storedBytes',
  'sendMessages',
  'sendBytes',
  'receiveMessages',
  'receiveBytes',
]);

/** Combines the answers of all masters into each tenant's usage in the whole cluster. */
export function clusterUseOf(
  answers: readonly TenantUse[],
): Map<string, Record<TenantLimit, number>> {
  const useOf = (tenant: string, limit: TenantLimit): number =>
    answers
      .map((answer) => answer.get(tenant)?.get(limit) ?? 0)
      .reduce((all, one) => (SUMMED_LIMITS.has(limit) ? all + one : Math.max(all, one)), 0);
  const tenants = new Set(answers.flatMap((answer) => [...answer.keys()]));
  return new Map(
    Array.from(tenants, (tenant) => {
      const use = TENANT_LIMIT_NAMES.map((limit) => [limit, useOf(tenant, limit)]);
      return [tenant, Object.fromEntries(use)];
    }),
  );
}
