/**
 * Chooses where the dashboard of a local cluster listens. No store or client remembers its address,
 * so it takes the first free one whenever it starts, and keeps that while it runs.
 */
import { DASHBOARD_PORT } from '../../../manifest/mod.ts';
import { type Address, formatAddress } from '../../../runtime/mod.ts';
import { DEFAULT_NAME_SERVER } from '../../default-name-server.ts';
import type { Networks } from '../networks.ts';
import type { Pod } from '../pods.ts';
import { isRunning } from '../process-identity.ts';
import type { StateFolder } from '../state-folder.ts';

interface Choice {
  readonly folder: StateFolder;
  readonly nameServer: Address;
  readonly isFree: (address: Address) => Promise<boolean>;
}

const USUAL: Address = { host: '127.0.0.1', port: DASHBOARD_PORT };

/** For the case that another program has the port on all addresses. */
const SPARE_PORTS = Array.from({ length: 100 }, (_, index) => 10_000 + DASHBOARD_PORT + index);

export async function exposeDashboard(
  networks: Networks,
  pods: readonly Pod[],
  { folder, nameServer, isFree }: Choice,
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
  const ownPorts = [network.ports[DASHBOARD_PORT] ?? DASHBOARD_PORT, ...SPARE_PORTS];
  // A cluster with another name server address is meant to run beside the usual one.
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
