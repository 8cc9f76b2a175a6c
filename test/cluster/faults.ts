/**
 * What can happen to a cluster, one row each, for all builders. A strike may leave servers down or
 * cut off until the cluster is healed. No row destroys a copy of a message. `process-faults.ts` adds the
 * rows that only real processes can meet.
 */
import { sleep } from '../../runtime/mod.ts';
import { CLIENTS, type RunningCluster, type Server, serversOf } from './running-cluster.ts';
import { brokerCountOf, type ClusterSpec, type GroupSpec } from './spec.ts';
import {
  allOf,
  anyOf,
  atStandby,
  brokersOf,
  masterOf,
  othersOf,
  replicasOf,
  shuffledBrokersOf,
  type Target,
} from './target.ts';

export type { Target };

type Fits = (spec: ClusterSpec, group: GroupSpec) => boolean;

export interface Fault<C extends RunningCluster = RunningCluster> {
  /** Whether it can happen there; by default everywhere. */
  readonly fits?: Fits;
  /** The builder must have `cut`. */
  readonly needsLinks?: true;
  /** No client may have to wait because of it. */
  readonly isHarmless?: true;
  readonly strike: (target: Target<C>) => Promise<void>;
}

export const isReplicated: Fits = (_, group) => brokerCountOf(group) > 1;
export const hasControllers: Fits = (_, group) => group.replication === 'controllers';
export const hasFive: Fits = (_, group) => brokerCountOf(group) === 5;
const hasProxies: Fits = ({ proxies = 0 }) => proxies > 0;
const hasStandby: Fits = (spec) => spec.hasStandby === true;

/** Longer than the controllers wait for a heartbeat at first. */
const LONG_PAUSE_MS = 1500;
/** A starved server runs for this long between its pauses. */
const RUN_MS = 200;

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
      await separate(target, [await masterOf(target)], namesOf(await othersOf(target)));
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
  'no server hears the master': {
    needsLinks: true,
    strike: async (it) => silence(it, [await masterOf(it)], await othersOf(it)),
  },
  'master hears no server': {
    needsLinks: true,
    strike: async (it) => silence(it, await othersOf(it), [await masterOf(it)]),
  },
  'master cut off from its replicas': {
    fits: isReplicated,
    needsLinks: true,
    strike: async (it) => separate(it, [await masterOf(it)], namesOf(await replicasOf(it))),
  },
  'no replica hears the master': {
    fits: isReplicated,
    needsLinks: true,
    strike: async (it) => silence(it, [await masterOf(it)], await replicasOf(it)),
  },
  'master hears no replica': {
    fits: isReplicated,
    needsLinks: true,
    strike: async (it) => silence(it, await replicasOf(it), [await masterOf(it)]),
  },
  'master starved, 5 pauses of 0.7 s': {
    strike: async (target) => starve(target, [await masterOf(target)], 5, 700),
  },
  'master starved, 4 pauses of 1.5 s': {
    strike: async (target) => starve(target, [await masterOf(target)], 4),
  },
  'whoever is the master starved, 15 pauses of 1.5 s': {
    fits: isReplicated,
    async strike(target) {
      let master = await masterOf(target);
      for (let round = 0; round < 15; round++) {
        await starve(target, [master], 1);
        master = (await target.cluster.findMaster(target.group.name, target.primary)) ?? master;
      }
    },
  },
  'ten masters killed in a row': {
    fits: isReplicated,
    async strike(target) {
      for (let count = 0; count < 10; count++) {
        await kill([await masterOf(target)]);
        await target.cluster.heal();
      }
    },
  },
  'replica stopped': {
    fits: isReplicated,
    strike: async (target) => target.prng.pick(await replicasOf(target)).stop(),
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
    strike: async (target) => freeze(target, ...(await replicasOf(target))),
  },
  'all brokers but one replica killed': {
    fits: isReplicated,
    async strike(target) {
      const master = await masterOf(target);
      await kill([...(await replicasOf(target)).slice(1), master]);
    },
  },
  'broker group killed': { strike: (target) => kill(brokersOf(target)) },
  'all brokers starved, 15 pauses of 1.5 s': { strike: (it) => starve(it, brokersOf(it), 15) },
  'two of five brokers killed': {
    fits: hasFive,
    strike: (it) => kill(shuffledBrokersOf(it).slice(3)),
  },
  'three of five brokers killed': {
    fits: hasFive,
    strike: (it) => kill(shuffledBrokersOf(it).slice(2)),
  },
  'two of five brokers frozen': {
    fits: hasFive,
    strike: (target) => freeze(target, ...shuffledBrokersOf(target).slice(3)),
  },
  'three of five brokers frozen': {
    fits: hasFive,
    strike: (target) => freeze(target, ...shuffledBrokersOf(target).slice(2)),
  },
  'one or two of five brokers cut off from the others': {
    fits: hasFive,
    needsLinks: true,
    strike(target) {
      const brokers = shuffledBrokersOf(target);
      const few = brokers.splice(0, target.prng.between(1, 2));
      return separate(target, few, namesOf(brokers));
    },
  },
  // Only the fifth reaches both pairs.
  'bridge of five brokers': {
    fits: hasFive,
    needsLinks: true,
    strike(target) {
      const brokers = shuffledBrokersOf(target);
      return separate(target, brokers.slice(0, 2), namesOf(brokers.slice(3)));
    },
  },
  // Each reaches only its two neighbours: each sees a majority, and no two the same.
  'ring of five brokers': {
    fits: hasFive,
    needsLinks: true,
    async strike(target) {
      const ring = shuffledBrokersOf(target);
      const across = (index: number) => namesOf(ring.filter((_, at) => at === (index + 2) % 5));
      await Promise.all(ring.map((broker, index) => separate(target, [broker], across(index))));
    },
  },
  'controller stopped': { fits: hasControllers, strike: (it) => anyOf(it, 'controller').stop() },
  'controller frozen': {
    fits: hasControllers,
    strike: (it) => freeze(it, anyOf(it, 'controller')),
  },
  'controller killed': { fits: hasControllers, strike: (it) => kill([anyOf(it, 'controller')]) },
  'all controllers killed': { fits: hasControllers, strike: (it) => kill(allOf(it, 'controller')) },
  'all controllers and the master killed': {
    fits: hasControllers,
    strike: async (target) => kill([...allOf(target, 'controller'), await masterOf(target)]),
  },
  'controllers starved, 3 pauses of 1.5 s': {
    fits: hasControllers,
    strike: (target) => starve(target, allOf(target, 'controller'), 3),
  },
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

function namesOf(servers: readonly Server[]): string[] {
  return servers.map(({ name }) => name);
}

export async function kill(servers: readonly Server[]): Promise<void> {
  await Promise.all(servers.map(async (server) => server.kill()));
}

async function restart(servers: readonly Server[]): Promise<void> {
  await kill(servers);
  await Promise.all(servers.map(async (server) => server.start()));
}

/** Without `freeze`, some pauses end before a client's or a controller's time limit, and some after. */
async function freeze({ prng }: Target, ...servers: readonly Server[]): Promise<void> {
  await Promise.all(
    servers.map(async (it) => (it.freeze ? it.freeze() : it.pause(prng.between(1000, 8000)))),
  );
}

async function starve(
  { cluster }: Target,
  servers: readonly Server[],
  rounds: number,
  pauseMs = LONG_PAUSE_MS,
): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    await Promise.all(servers.map((server) => server.pause(pauseMs)));
    await sleep(cluster.runtime.clock, RUN_MS);
  }
}

/** All cuts begin at one moment. */
export async function separate(
  { cluster }: Target,
  some: readonly Server[],
  others: readonly string[],
  isOneWay = false,
): Promise<void> {
  const cutOff = ({ name }: Server) =>
    others.filter((it) => it !== name).map(async (it) => cluster.cut?.(name, it, isOneWay));
  await Promise.all(some.flatMap(cutOff));
}

function silence(
  target: Target,
  senders: readonly Server[],
  receivers: readonly Server[],
): Promise<void> {
  return separate(target, senders, namesOf(receivers), true);
}
