/** The dashboard of a local cluster. It listens on loopback, and has a login only if the cluster has users. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  type Components,
  DASHBOARD_PORT,
  dashboardObjects,
  keyTable,
  type ManifestProblem,
  managedMap,
  NOTHING_MANAGED,
  nameServerAddresses,
  type Rendered,
  SECRET_FOLDERS,
} from '../../manifest/mod.ts';
import { CommandError, DEFAULT_NAME_SERVER } from '../../runtime/command/mod.ts';
import { type Address, formatAddress } from '../../runtime/mod.ts';
import type { LocalProcess } from '../pods/local-process.ts';
import type { Networks } from '../pods/networks.ts';
import type { Pod } from '../pods/pods.ts';
import { isRunning } from '../process-identity.ts';
import type { StateFolder } from '../state-folder.ts';

const OF_KUBERNETES = [
  'ingress',
  'route',
  'publicUrl',
  'trustedProxies',
  'accountsSecretName',
  'oidc',
] as const;

/** Renders the dashboards. They treat server settings as managed, but not topics, groups or users. */
export function localDashboards(
  { clusters, nameServers: all }: Components,
  version: string,
): Rendered[] {
  return clusters.flatMap((cluster) => {
    const { auth, dashboard: stated } = cluster.spec;
    if (stated === undefined) return [];
    // The dashboard acts as the cluster's administrator, so it asks for that user's password.
    const login = auth?.enabled && {
      adminPasswordPath: `${SECRET_FOLDERS['admin-user']}/password`,
    };
    const spec = login ? { ...stated, config: { ...stated.config, ...login } } : stated;
    const { name, namespace } = cluster.metadata;
    const nameServers = all
      .filter(({ metadata }) => metadata.name === name && metadata.namespace === namespace)
      .flatMap(nameServerAddresses);
    const dashboard = { cluster, spec, version };
    return [
      managedMap(dashboard, NOTHING_MANAGED),
      ...dashboardObjects(dashboard, { nameServers, hasLogin: false }),
    ];
  });
}

export function notesOnDashboards({ clusters }: Components): string[] {
  const ignored = OF_KUBERNETES.filter((field) =>
    clusters.some(({ spec }) => spec.dashboard?.[field] !== undefined),
  );
  if (ignored.length === 0) return [];
  return [`A local dashboard listens on loopback; no effect: ${ignored.join(', ')}`];
}

/** Loading the dashboard's code takes time, so it is loaded only if there are options to check. */
export async function refusedDashboardOptions({
  clusters,
}: Components): Promise<ManifestProblem[]> {
  const problems: ManifestProblem[] = [];
  for (const { kind, metadata, spec } of clusters) {
    const { config = {} } = spec.dashboard ?? {};
    if (Object.keys(config).length === 0) continue;
    const { dashboardSchema } = await import('../../dashboard/mod.ts');
    for (const [key, message] of keyTable(dashboardSchema).refusals(config)) {
      const path = `spec.dashboard.config${key && `.${key}`}`;
      problems.push({ place: `${kind} ${metadata.name}`, path, message });
    }
  }
  return problems;
}

interface DashboardChoice {
  readonly folder: StateFolder;
  readonly nameServer: Address;
  readonly isFree: (address: Address) => Promise<boolean>;
}

const USUAL: Address = { host: '127.0.0.1', port: DASHBOARD_PORT };

/** Ports to try if another program occupies the usual port on all addresses. */
const FALLBACK_PORTS = Array.from({ length: 100 }, (_, index) => 10_000 + DASHBOARD_PORT + index);

/** A running dashboard keeps its address. A starting dashboard gets the first free address. */
export async function exposeDashboard(
  networks: Networks,
  pods: readonly Pod[],
  { folder, nameServer, isFree }: DashboardChoice,
): Promise<Networks> {
  const pod = pods.find(({ role }) => role === 'dashboard')?.name ?? '';
  const network = networks[pod];
  if (network === undefined) return networks;
  const at = ({ host, port }: Address): Networks => ({
    ...networks,
    [pod]: { ...network, host, ports: { ...network.ports, [DASHBOARD_PORT]: port } },
  });
  const present = findPresentAddress(folder, pod);
  if (present !== undefined) return at(present);
  const ownPorts = [network.ports[DASHBOARD_PORT] ?? DASHBOARD_PORT, ...FALLBACK_PORTS];
  // Only the cluster with the default name server address tries `USUAL`, so others leave it free.
  const candidates = [
    ...(formatAddress(nameServer) === DEFAULT_NAME_SERVER ? [USUAL] : []),
    ...ownPorts.map((port) => ({ host: network.address, port })),
  ];
  for (const address of candidates) if (await isFree(address)) return at(address);
  return networks;
}

function findPresentAddress(folder: StateFolder, pod: string): Address | undefined {
  const running = folder.findRunning()?.pods[pod];
  if (running === undefined || !isRunning(running)) return undefined;
  return folder.findDesired()?.processes.find((one) => one.pod === pod);
}

/** Throws if the dashboard's web page is missing, as in a source checkout that was not built. */
export function requirePage(processes: readonly LocalProcess[], folder: string): void {
  const isNeeded = processes.some(({ role }) => role === 'dashboard');
  if (!isNeeded || existsSync(join(folder, 'index.html'))) return;
  const message = `Cannot start the dashboard: ${folder} has no page; run \`npm run build\``;
  throw new CommandError('Unavailable', message);
}
