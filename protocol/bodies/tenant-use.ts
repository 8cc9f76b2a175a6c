/** What tenants use of their limits (ADR 62). */
import { type BodyOf, body, bool, codec, maybe, tableOf, text, whole } from '../codecs/body.ts';
import { TENANT_LIMITS, type TenantLimit } from './tenants.ts';

/** One broker's answer: by tenant, and by the names in `TENANT_LIMITS`. */
export const tenantUse = codec(tableOf(tableOf(whole)));
export type TenantUse = ReadonlyMap<string, ReadonlyMap<string, number>>;

/** See `broker/limits/cluster-names.ts`. The amount 0 removes a key. */
const nameChanges = body({
  amounts: tableOf(whole),
  hasMore: bool,
  isFirst: bool,
  position: whole,
});
export type NameChanges = BodyOf<typeof nameChanges>;

/** What a broker tells the other brokers. Figures that are 0 are left out. */
export const useReport = body({
  /** The rates that the broker wants. */
  demand: tableOf(tableOf(whole)),
  names: maybe(nameChanges),
  /** Positions are valid only for one process. */
  process: text,
  use: tableOf(tableOf(whole)),
});
export type UseReport = BodyOf<typeof useReport>;

export const TENANT_LIMIT_NAMES = Object.keys(TENANT_LIMITS) as readonly TenantLimit[];

/** The use of these limits is summed over the broker groups. For other limits the highest use counts. */
export const SUMMED_LIMITS: ReadonlySet<TenantLimit> = new Set([
  'liteTopics',
  'timers',
  'storedBytes',
  'sendMessages',
  'sendBytes',
  'receiveMessages',
  'receiveBytes',
]);

/** The use of each tenant in the cluster, from the answer of each master. */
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
