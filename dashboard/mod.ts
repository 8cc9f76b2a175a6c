export { allRoutes } from './all-routes.ts';
export { type DashboardConfig, dashboardSchema } from './config.ts';
export { type RunningDashboard, startDashboard } from './main.ts';
export { dashboardMetrics } from './metrics.ts';
export { openApiOf } from './routes/open-api.ts';
