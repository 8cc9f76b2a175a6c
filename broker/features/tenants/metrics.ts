/** The metrics of tenants. */
import { counter, gauge } from '../../../runtime/metrics/mod.ts';

export const tenantMetrics = {
  gantry_tenant_use: gauge(
    'What a tenant uses of a limit in the cluster; for locks and connections, on this broker. Only on a master.',
    ['tenant', 'limit'],
  ),
  gantry_tenant_limit: gauge('A limit that is set for a tenant. Only on a master.', [
    'tenant',
    'limit',
  ]),
  gantry_tenant_busy_seconds_total: counter(
    'Time that a tenant was charged while others were active. The empty name stands for users without a tenant.',
    ['tenant'],
  ),
};
