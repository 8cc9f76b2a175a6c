/** The metrics of the dashboard. */
import { counter, internalErrorMetrics, type Meter } from '../runtime/metrics/mod.ts';

export const dashboardMetrics = {
  ...internalErrorMetrics,
  gantry_dashboard_requests_total: counter('Finished HTTP requests.', ['route', 'status']),
} as const;

export type DashboardMeter = Meter<typeof dashboardMetrics>;
