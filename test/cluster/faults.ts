/**
 * What can happen to a cluster, one row each, for all builders. A strike may leave servers down or
 * cut off until the cluster is healed. No row destroys a copy of a message.
 */
import type { Prng } from '../../simulation/core/prng.ts';
import { CLIENTS, type RunningCluster, type Server, serversOf } from './running-cluster.ts';
import { brokerCountOf, type ClusterSpec, type GroupSpec, type Role, type Site } from './spec.ts';

export interface Target {
  readonly cluster: RunningCluster;
  readonly prng: Prng;
  /** The broker group that a fault of brokers strikes. */
  readonly group: GroupSpec;
  /** The site that serves clients. */
  readonly primary: Site;
}

export interface Fault {
  /** Whether it can happen there; by default everywhere. */
  readonly fits?: (spec: ClusterSpec, group: GroupSpec) => boolean;
  /** The builder must have `cut`. */
  readonly needsLinks?: true;
  /** No client may have to wait because of it. */
  readonly isHarmless?: true;
  readonly strike: (target: Target) => Promise<void>;
}

const isReplicated: Fault['fits'] = (_, group) => brokerCountOf(group) > 1;
const hasControllers: Fault['fits'] = (_, group) => group.replication === 'controllers';
const hasProxies: Fault['fits'] = ({ proxies = 0 }) => proxies > 0;
const hasStandby: Fault['fits'] = (spec) => spec.hasStandby === true;

const table = {
  'master killed': { strike: async (target) => kill([await masterOf(target)]) },
  'master stopped': { strike: async (target) => (await masterOf(target)).stop() },
  'master frozen': { strike: async (target) => freeze(target, await masterOf(target)) },
  'master cut off from all': {
    needsLinks: true,
    async strike(target) {
      const others = target.cluster.servers.map(({ name }) => name);
      await separate(target, [await masterOf(target)], [...others, CLIENTS]);
    },
  },
  'master cut off from the other servers': {
    needsLinks: true,
    async strike(target) {
      const others = target.cluster.servers.filter(({ role }) => role !== 'proxy');
      await separate(target, [await masterOf(target)], namesOf(others));
    },
  },
  'master cut off from clients and proxies': {
    needsLinks: true,
    async strike(target) {
      const proxies = namesOf(serversOf(target.cluster, 'proxy'));
      await separate(target, [await masterOf(target)], [...proxies, CLIENTS]);
    },
  },
  'answers of the master are lost': {
    needsLinks: true,
    async strike(target) {
      await target.cluster.cut?.((await masterOf(target)).name, CLIENTS, true);
    },
  },
  'replica killed': {
    fits: isReplicated,
    strike: async (target) => kill([target.prng.pick(await replicasOf(target))]),
  },
  'replica frozen': {
    fits: isReplicated,
    strike: async (target) => freeze(target, target.prng.pick(await replicasOf(target))),
  },
  'all replicas frozen': {
    fits: isReplicated,
    async strike(target) {
      await Promise.all((await replicasOf(target)).map((replica) => freeze(target, replica)));
    },
  },
  'all brokers but one replica killed': {
    fits: isReplicated,
    async strike(target) {
      const master = await masterOf(target);
      await kill([...(await replicasOf(target)).slice(1), master]);
    },
  },
  'broker group killed': { strike: (target) => kill(brokersOf(target)) },
  'controller killed': { fits: hasControllers, strike: (it) => kill([anyOf(it, 'controller')]) },
  'all controllers killed': { fits: hasControllers, strike: (it) => kill(allOf(it, 'controller')) },
  'name server killed': { strike: (target) => kill([anyOf(target, 'nameserver')]) },
  'name server frozen': { strike: (target) => freeze(target, anyOf(target, 'nameserver')) },
  'all name servers killed': { strike: (target) => kill(allOf(target, 'nameserver')) },
  'all name servers restarted': { strike: (target) => restart(allOf(target, 'nameserver')) },
  'name server cut off from a broker group': {
    needsLinks: true,
    strike: (it) => separate(it, [anyOf(it, 'nameserver')], namesOf(brokersOf(it))),
  },
  'proxy killed': { fits: hasProxies, strike: (target) => kill([anyOf(target, 'proxy')]) },
  'proxy stopped': { fits: hasProxies, strike: (target) => anyOf(target, 'proxy').stop() },
  'proxy frozen': { fits: hasProxies, strike: (target) => freeze(target, anyOf(target, 'proxy')) },
  'broker group of the standby killed, and its name servers restarted': {
    fits: hasStandby,
    isHarmless: true,
    async strike(target) {
      const standby = atStandby(target);
      await kill(brokersOf(standby));
      await restart(allOf(standby, 'nameserver'));
    },
  },
  'sites cut off from each other': {
    fits: hasStandby,
    needsLinks: true,
    isHarmless: true,
    strike: (it) => separate(it, allOf(it, 'broker'), namesOf(allOf(atStandby(it), 'broker'))),
  },
  'rolling restart': {
    async strike({ cluster }) {
      for (const server of cluster.servers) {
        await server.stop();
        await cluster.heal();
      }
    },
  },
} as const satisfies Record<string, Fault>;

export type FaultName = keyof typeof table;
export const faults: Readonly<Record<FaultName, Fault>> = table;

function allOf({ cluster, primary }: Target, role: Role): Server[] {
  return serversOf(cluster, role, primary);
}

function anyOf(target: Target, role: Role): Server {
  return target.prng.pick(allOf(target, role));
}

function brokersOf(target: Target): Server[] {
  return allOf(target, 'broker').filter(({ group }) => group === target.group.name);
}

async function masterOf({ cluster, group, primary }: Target): Promise<Server> {
  const master = await cluster.findMaster(group.name, primary);
  if (master === undefined) throw new Error(`Cannot strike ${group.name}: it has no master`);
  return master;
}

async function replicasOf(target: Target): Promise<Server[]> {
  const master = await masterOf(target);
  return brokersOf(target).filter((broker) => broker !== master);
}

function atStandby(target: Target): Target {
  return { ...target, primary: target.primary === 'east' ? 'west' : 'east' };
}

function namesOf(servers: readonly Server[]): string[] {
  return servers.map(({ name }) => name);
}

async function kill(servers: readonly Server[]): Promise<void> {
  await Promise.all(servers.map(async (server) => server.kill()));
}

async function restart(servers: readonly Server[]): Promise<void> {
  await kill(servers);
  await Promise.all(servers.map(async (server) => server.start()));
}

/** Some pauses end before a client's or a controller's time limit, and some after. */
function freeze({ prng }: Target, server: Server): Promise<void> {
  return server.pause(prng.between(1000, 8000));
}

async function separate(
  { cluster }: Target,
  some: readonly Server[],
  others: readonly string[],
): Promise<void> {
  for (const { name } of some) {
    for (const other of others) if (other !== name) await cluster.cut?.(name, other);
  }
}
