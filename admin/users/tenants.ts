/** Reads the tenants from each master, with their resource usage in the cluster. */
import { clusterUseOf, type TenantInfo, type TenantLimit } from '../../protocol/bodies/mod.ts';
import type { Masters } from '../brokers/masters.ts';
import { gather } from './users.ts';

export interface TenantRow extends Omit<TenantInfo, 'limits'> {
  readonly limits: Partial<Record<TenantLimit, number>>;
  readonly use: Partial<Record<TenantLimit, number>>;
  /** The broker groups that have the tenant with exactly these settings. */
  readonly brokers: readonly string[];
}

export async function listTenants(masters: Masters): Promise<TenantRow[]> {
  const use = clusterUseOf(
    await masters.askAll(({ address }) => masters.direct.tenantUse(address)),
  );
  const rowOf = (tenant: TenantInfo) => ({
    ...tenant,
    limits: Object.fromEntries(tenant.limits),
    use: use.get(tenant.name) ?? {},
  });
  return gather(masters, async (address) => (await masters.direct.tenants(address)).map(rowOf));
}
