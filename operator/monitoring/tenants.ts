/** The alert and the panels about tenants. Each master reports the usage of the whole cluster. */
import type { Dashboard } from './dashboard.ts';
import { type AlertRule, THRESHOLD } from './rule.ts';

const LIMIT = 'namespace, gantry_cluster, tenant, limit';

const usedPart = (selector: string): string =>
  `max by (${LIMIT}) (gantry_tenant_use{${selector}}) / max by (${LIMIT}) (gantry_tenant_limit{${selector}})`;

export const tenantAlerts = (selector: string): AlertRule[] => [
  {
    alert: 'GantryTenantNearLimit',
    severity: 'warning',
    expr: `${usedPart(selector)} > ${THRESHOLD} / 100`,
    for: '15m',
    threshold: { value: 90, unit: 'percent', of: 'the used part of a limit' },
    summary: 'Tenant {{ $labels.tenant }} is near its limit `{{ $labels.limit }}`.',
    description: 'At the limit, the tenant keeps what it has, and requests for more are refused.',
    action:
      'Ask its team to use less, or raise the limit. [Quotas](../guides/quotas.md#limits-of-tenants) says what each limit counts.',
  },
];

export function tenantRow(selector: string): Dashboard['rows'][number] {
  const stored = `max by (${LIMIT}) (gantry_tenant_use{${selector}, limit="storedBytes"})`;
  return {
    title: 'Tenants',
    panels: [
      {
        title: 'Use of limits, highest 20',
        kind: 'lines',
        unit: 'percentunit',
        columns: 12,
        queries: [{ expr: `topk(20, ${usedPart(selector)})`, legend: '{{tenant}} {{limit}}' }],
      },
      {
        title: 'Stored bytes, highest 20',
        kind: 'lines',
        unit: 'bytes',
        columns: 12,
        queries: [{ expr: `topk(20, ${stored})`, legend: '{{tenant}}' }],
      },
    ],
  };
}
