/**
 * Assigns addresses of this machine to pods. If the system allows binding any 127.x.y.z, each pod
 * has its own loopback address and uses the ports of its container. Otherwise all pods share
 * 127.0.0.1 and each has its own ports. An assigned address never changes, because clients and
 * stores remember it. Pure.
 */
import { createHash } from 'node:crypto';
import { GROUP_PORT, type Rendered } from '../../manifest/mod.ts';
import type { Address } from '../../runtime/mod.ts';
import type { Pod } from './pods.ts';

export interface PodNetwork {
  /** The pod's own address, which a kubelet would pass to the pod, and which probes use. */
  readonly address: string;
  /** The address for clients. It equals `address`, unless the pod was moved to a well-known address. */
  readonly host: string;
  /** The port on this machine for each port of the container. */
  readonly ports: Readonly<Record<number, number>>;
}

export type Networks = Readonly<Record<string, PodNetwork>>;

/** Something that gets an address: a pod, or the current master of a broker group. */
export interface Place {
  readonly name: string;
  readonly ports: readonly number[];
}

export interface NetworkOptions {
  /** The address prefix `127.x.y`. Set only if each pod can have its own address. */
  readonly prefix?: string | undefined;
  /** The port at which the search for free ports starts, if there is no prefix. */
  readonly firstPort: number;
  readonly before: Networks;
}

/** Each pod gets a range of ports, because a broker also listens on ports next to its main port. */
const PORTS_PER_POD = 10;
const NAME_SERVER_PORT = 9876;

/** Derives a range in 127.0.0.0/8 that other clusters on this machine are unlikely to use. */
export function loopbackPrefix(folder: string): string {
  const [first = 0, second = 0] = createHash('sha256').update(folder).digest();
  return `127.${64 + (first % 64)}.${second}`;
}

/** Derives a first port that is above RocketMQ's own ports and below the system's ephemeral ports. */
export function firstLocalPort(folder: string): number {
  const hash = createHash('sha256').update(folder).digest().readUInt16BE(0);
  return 20_000 + (hash % 1000) * PORTS_PER_POD;
}

export function allocate(
  places: readonly Place[],
  { prefix, firstPort, before }: NetworkOptions,
): Networks {
  const networks = new Map<string, PodNetwork>();
  for (const { name } of places) {
    const known = before[name];
    const fits = known !== undefined && (known.address === '127.0.0.1') === (prefix === undefined);
    if (fits) networks.set(name, known);
  }
  for (const { name, ports } of places) {
    if (networks.has(name)) continue;
    const taken = [...networks.values()];
    const network =
      prefix === undefined
        ? sharedAddress(ports, taken, firstPort)
        : ownAddress(ports, taken, prefix);
    networks.set(name, network);
  }
  return Object.fromEntries(networks);
}

/** Returns `networks` with the first name server at the address where clients look for it. */
export function expose(
  networks: Networks,
  pods: readonly Pod[],
  { host, port }: Address,
): Networks {
  const first = pods.find(({ role }) => role === 'nameserver')?.name;
  const network = first === undefined ? undefined : networks[first];
  if (first === undefined || network === undefined) return networks;
  const ports = { ...network.ports, [NAME_SERVER_PORT]: port };
  return { ...networks, [first]: { ...network, host, ports } };
}

function ownAddress(
  ports: readonly number[],
  taken: readonly PodNetwork[],
  prefix: string,
): PodNetwork {
  const addresses = new Set(taken.map(({ address }) => address));
  for (let last = 1; last < 255; last++) {
    const address = `${prefix}.${last}`;
    if (addresses.has(address)) continue;
    return { address, host: address, ports: Object.fromEntries(ports.map((port) => [port, port])) };
  }
  throw new RangeError(`More than 254 addresses do not fit ${prefix}.0/24`);
}

function sharedAddress(
  wanted: readonly number[],
  taken: readonly PodNetwork[],
  firstPort: number,
): PodNetwork {
  const blocks = new Set(
    taken.flatMap(({ ports }) =>
      Object.values(ports).map((port) => Math.floor(port / PORTS_PER_POD)),
    ),
  );
  let block = Math.floor(firstPort / PORTS_PER_POD);
  while (blocks.has(block)) block++;
  const ports = Object.fromEntries(
    wanted.map((port, index) => [port, block * PORTS_PER_POD + 3 + 3 * index]),
  );
  return { address: '127.0.0.1', host: '127.0.0.1', ports };
}

/** Lists all pods, plus one group address for each broker group that has controllers. */
export function placesOf(pods: readonly Pod[], objects: readonly Rendered[]): Place[] {
  const services = objects.filter((object) => object.kind === 'Service');
  return [
    ...pods.map(({ name, template }) => {
      const { ports } = template.spec.containers[0];
      return { name, ports: ports.map(({ containerPort }) => containerPort) };
    }),
    ...services
      .filter(({ spec }) => spec.ports.some(({ port }) => port === GROUP_PORT))
      .map(({ metadata: { name } }) => ({ name, ports: [GROUP_PORT] })),
  ];
}
