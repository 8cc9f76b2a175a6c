/** The metrics of the dashboard. */
import { counter, type Meter } from '../metrics/mod.ts';

export const dashboardMetrics = {
  gantry_dashboard_requests_total: counter('Finished HTTP requests.', ['route', 'status']),
} as const;

export type DashboardMeter = Meter<typeof dashboardMetrics>;
