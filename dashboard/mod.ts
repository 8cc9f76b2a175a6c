export { allRoutes } from './all-routes.ts';
export { openCluster } from './cluster-access.ts';
export { type DashboardConfig, dashboardSchema } from './config.ts';
export { Audit } from './login/audit.ts';
export { type RunningDashboard, startDashboard } from './main.ts';
export type { Route } from './routes/route.ts';
export { waitingRoutes } from './routes/waiting-routes.ts';
