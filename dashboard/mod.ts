export { openApiOf } from './api/open-api.ts';
export { type DashboardConfig, dashboardSchema } from './config.ts';
export { type RunningDashboard, startDashboard } from './main.ts';
export { dashboardMetrics } from './metrics.ts';
export { allRoutes } from './routes/all-routes.ts';
