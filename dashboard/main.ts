/**
 * The composition root of the dashboard: a web page and an HTTP API over `admin/`. It stores nothing.
 */
import type { Credentials } from '../client/mod.ts';
import { MetricsRegistry, meter, parseLabels, showInternalErrors } from '../runtime/metrics/mod.ts';
import { type Address, formatAddress, type Runtime } from '../runtime/mod.ts';
import { Jobs } from './actions/jobs.ts';
import { allRoutes } from './all-routes.ts';
import { openCluster } from './cluster-access.ts';
import type { DashboardConfig } from './config.ts';
import { Gate } from './http/gate.ts';
import { HttpsCertificate } from './http/https-certificate.ts';
import { createServer, listen } from './http/server.ts';
import { Accounts } from './login/accounts.ts';
import { Audit } from './login/audit.ts';
import { Oidc } from './login/oidc.ts';
import { Sessions } from './login/sessions.ts';
import { dashboardMetrics } from './metrics.ts';
import { watchSecret } from './watched-file.ts';

export interface DashboardFiles {
  readonly version: string;
  readonly pageFolder: string;
}

export interface RunningDashboard extends AsyncDisposable {
  readonly address: Address;
  readonly registry: MetricsRegistry;
  /** Ready even if the cluster is down, because that is when the dashboard is needed most. */
  ready(): boolean;
  close(): Promise<void>;
}

export async function startDashboard(
  runtime: Runtime,
  config: DashboardConfig,
  files: DashboardFiles,
): Promise<RunningDashboard> {
  const registry = new MetricsRegistry({
    node_type: 'dashboard',
    ...parseLabels(config.metricsLabel),
  });
  const parts = {
    ...makeParts(runtime, config),
    ...files,
    metrics: registry.add(meter(dashboardMetrics)),
  };
  showInternalErrors(runtime, parts.metrics);
  const cluster = await openCluster(runtime, config, findCredentials(runtime, config));
  const disconnect = async (): Promise<void> => {
    await parts.jobs.close();
    await cluster.close();
    parts.audit.flush();
  };
  try {
    const server = await createServer({
      ...parts,
      callOf: cluster.callOf,
      routes: allRoutes(() => parts),
    });
    const address = await listen(server, { host: config.bindAddress, port: config.listenPort });
    const ownUrl = `${parts.certificate ? 'https' : 'http'}://${formatAddress(address)}/`;
    runtime.log.info('Dashboard started', { url: config.publicUrl || ownUrl });
    let closing: Promise<void> | undefined;
    const close = (): Promise<void> => (closing ??= server.close().then(disconnect));
    return {
      address,
      registry,
      ready: () => closing === undefined,
      close,
      [Symbol.asyncDispose]: close,
    };
  } catch (error) {
    await disconnect();
    throw error;
  }
}

/** Throws if a configured file is invalid. */
export function makeParts(runtime: Runtime, config: DashboardConfig) {
  const accounts = new Accounts(runtime, config);
  const sessions = new Sessions(runtime, accounts);
  return {
    runtime,
    config,
    accounts,
    sessions,
    log: runtime.log,
    gate: new Gate(config, sessions, runtime.log),
    oidc: config.oidcIssuer === '' ? undefined : new Oidc(runtime, config),
    certificate: config.httpsCertPath === '' ? undefined : new HttpsCertificate(runtime, config),
    audit: new Audit(runtime, config.auditPath),
    jobs: new Jobs(runtime),
  };
}

function findCredentials(machine: Runtime, { userPath }: DashboardConfig): Credentials | undefined {
  if (userPath === '') return undefined;
  const name = watchSecret(machine, `${userPath}/username`);
  const password = watchSecret(machine, `${userPath}/password`);
  return {
    get accessKey() {
      return name.value;
    },
    get secretKey() {
      return password.value;
    },
  };
}
