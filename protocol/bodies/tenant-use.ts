/** What tenants use of their limits (ADR 62). */
import { codec, tableOf, whole } from '../codecs/body.ts';
import { TENANT_LIMITS, type TenantLimit } from './tenants.ts';

/** One broker's answer: by tenant, and by the names in `TENANT_LIMITS`. */
export const tenantUse = codec(tableOf(tableOf(whole)));
export type TenantUse = ReadonlyMap<string, ReadonlyMap<string, number>>;

export const TENANT_LIMIT_NAMES = Object.keys(TENANT_LIMITS) as readonly TenantLimit[];

/** Each broker group has a part of these. Of the other limits, the highest figure counts. */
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
