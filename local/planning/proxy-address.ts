/**
 * Chooses where the first proxy of a local cluster listens. Other programs often use the ports 8080 and
 * 8081, so a new cluster takes them only if they are free. A proxy keeps its address until the user
 * gives another address.
 */

import { PROXY_PORTS } from '../../manifest/mod.ts';
import { DEFAULT_NAME_SERVER } from '../../runtime/command/mod.ts';
import { type Address, formatAddress } from '../../runtime/mod.ts';
import type { Networks } from '../pods/networks.ts';
import type { Pod } from '../pods/pods.ts';

interface Choice {
  /** The address from `--proxy`. */
  readonly given: Address | undefined;
  readonly nameServer: Address;
  readonly before: Networks;
  readonly isFree: (address: Address) => Promise<boolean>;
}

interface Exposed {
  readonly networks: Networks;
  readonly notes: readonly string[];
}

const USUAL: Address = { host: '127.0.0.1', port: PROXY_PORTS.grpc };

export async function exposeProxy(
  networks: Networks,
  pods: readonly Pod[],
  choice: Choice,
): Promise<Exposed> {
  const { given, nameServer, before, isFree } = choice;
  const first = pods.find(({ role }) => role === 'proxy')?.name;
  if (first === undefined) {
    return { networks, notes: given ? ['--proxy has no effect: the manifest has no proxy'] : [] };
  }
  if (given !== undefined) return move(networks, first, given, choice);
  // Only the cluster with the default name server address tries `USUAL`, so others leave it free.
  const isUsual = formatAddress(nameServer) === DEFAULT_NAME_SERVER;
  if (!isUsual || before[first] !== undefined) return { networks, notes: [] };
  if (await isFree(USUAL)) return move(networks, first, USUAL, choice);
  return {
    networks,
    notes: [
      `${formatAddress(USUAL)} is in use, so ${first} gets another address; --proxy chooses one`,
    ],
  };
}

/** Moves a proxy to another address. Its remoting port is one below its gRPC port. */
async function move(
  networks: Networks,
  pod: string,
  { host, port }: Address,
  { isFree }: Choice,
): Promise<Exposed> {
  const network = networks[pod];
  if (
    network === undefined ||
    (network.host === host && network.ports[PROXY_PORTS.grpc] === port)
  ) {
    return { networks, notes: [] };
  }
  const remoting = { host, port: port - 1 };
  const hasRoom = await isFree(remoting);
  const ports = {
    ...network.ports,
    [PROXY_PORTS.grpc]: port,
    [PROXY_PORTS.remoting]: hasRoom ? remoting.port : 0,
  };
  const note = `${formatAddress(remoting)} is not free, so ${pod} serves remoting on any free port`;
  return {
    networks: { ...networks, [pod]: { ...network, host, ports } },
    notes: hasRoom ? [] : [note],
  };
}
