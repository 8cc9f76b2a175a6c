/**
 * The rest of the table of faults: rows that need the machine of real processes, with its packet
 * filter, its folders and the last release. Some of them destroy copies of messages.
 */
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { brokerRequests } from '../../protocol/mod.ts';
import { checkOutEarlierRelease } from '../processes/earlier-release.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import {
  type Fault,
  faults,
  hasControllers,
  hasFive,
  isReplicated,
  kill,
  separate,
} from './faults.ts';
import { listElections } from './logged-state.ts';
import { Namespaces } from './namespaces.ts';
import type { ProcessCluster } from './process-cluster.ts';
import type { ProcessServer } from './process-server.ts';
import {
  allOf,
  brokersOf,
  masterOf,
  othersOf,
  replicasOf,
  shuffledBrokersOf,
  type Target,
} from './target.ts';

export interface ProcessFault extends Fault<ProcessCluster> {
  /** Each broker must have a small disk. */
  readonly needsDisks?: true;
}

type Aim = Target<ProcessCluster>;

const table = {
  ...faults,
  // As `gantry admin broker hand-over` does it.
  'planned handover': {
    fits: hasControllers,
    async strike(target) {
      target.cluster.requireLoopback();
      using wire = await Wire.connect((await masterOf(target)).address);
      await wire.success({ code: brokerRequests.HAND_OVER.code });
    },
  },
  'leading controller killed': {
    fits: hasControllers,
    strike: ({ cluster }) => cluster.requireLeader().kill(),
  },
  'leading controller and master killed': {
    fits: hasControllers,
    strike: async (target) => kill([target.cluster.requireLeader(), await masterOf(target)]),
  },
  'rollback to 0.3.0 and upgrade, with a master killed after each broker': { strike: rollBack },
  'anything killed or frozen at any time': { strike: strikeAtRandom },
  'bridge, master on the side of the leading controller': {
    fits: hasControllers,
    needsLinks: true,
    strike: (target) => bridge(target, true),
  },
  'bridge, master on the other side': {
    fits: hasControllers,
    needsLinks: true,
    strike: (target) => bridge(target, false),
  },
  'every tenth packet from the master lost': {
    needsLinks: true,
    strike: async (target) => lose(target, [await masterOf(target)], await othersOf(target), 0.1),
  },
  '80 % loss at two of five brokers': {
    fits: hasFive,
    needsLinks: true,
    strike: (target) => lose(target, brokersOf(target), shuffledBrokersOf(target).slice(3), 0.8),
  },
  '80 % loss at three of five brokers': {
    fits: hasFive,
    needsLinks: true,
    strike: (target) => lose(target, brokersOf(target), shuffledBrokersOf(target).slice(2), 0.8),
  },
  'slow link of the master': {
    needsLinks: true,
    strike: async (target) => linksOf(target).limit((await masterOf(target)).name, 500),
  },
  'slow link of a replica': {
    fits: isReplicated,
    needsLinks: true,
    strike: async (target) => linksOf(target).limit((await replicaOf(target)).name, 200),
  },
  'full disk of the master': {
    needsDisks: true,
    strike: async (target) => (await masterOf(target)).fillDisk(),
  },
  'full disk of a replica': {
    fits: isReplicated,
    needsDisks: true,
    strike: async (target) => (await replicaOf(target)).fillDisk(),
  },
  'disk of the master replaced': {
    fits: isReplicated,
    strike: async (target) => replaceDisks([await masterOf(target)]),
  },
  'disk of a replica replaced': {
    fits: isReplicated,
    strike: async (target) => replaceDisks([await replicaOf(target)]),
  },
  'controllers lose their data': {
    fits: hasControllers,
    async strike(target) {
      const fromMs = Date.now();
      const controllers = allOf(target, 'controller');
      await replaceDisks(controllers);
      for (const controller of controllers) controller.start();
      await target.cluster.until(() =>
        listElections(brokersOf(target), fromMs).length > 0 ? undefined : 'no election',
      );
    },
  },
  'controllers and the master lose their data while all are down': {
    fits: hasControllers,
    async strike(target) {
      const emptied = [...allOf(target, 'controller'), await masterOf(target)];
      await kill(brokersOf(target));
      await replaceDisks(emptied);
      // The empty broker is back first.
      for (const server of emptied) server.start();
    },
  },
} as const satisfies Record<string, ProcessFault>;

export type ProcessFaultName = keyof typeof table;
export const processFaults: Readonly<Record<ProcessFaultName, ProcessFault>> = table;

async function rollBack(target: Aim): Promise<void> {
  const { cluster } = target;
  using folder = new Scratch();
  for (const checkout of [checkOutEarlierRelease(folder.path), undefined]) {
    for (const server of cluster.servers) {
      server.checkout = checkout;
      await server.stop();
      await cluster.heal();
      if (server.role === 'broker') await kill([await masterOf(target)]);
      await cluster.heal();
    }
  }
}

/** Half a minute in which up to all servers are dead or frozen at once. */
async function strikeAtRandom(target: Aim): Promise<void> {
  const { cluster, prng } = target;
  const victims = [...cluster.servers, ...brokersOf(target), ...brokersOf(target)];
  for (let count = 0; count < 30; count++) {
    const deed = prng.below(5);
    if (deed < 2) await prng.pick(victims).kill();
    else if (deed < 3) prng.pick(victims).freeze();
    else {
      for (const server of cluster.servers) {
        server.thaw();
        if (prng.chance(1, 2)) server.start();
      }
    }
    await sleep(prng.below(2000));
  }
}

/** Two sides, each of a broker and a controller. The third broker and controller reach both. */
async function bridge(target: Aim, hasLeader: boolean): Promise<void> {
  const leader = target.cluster.requireLeader();
  const follower = target.prng.pick(allOf(target, 'controller').filter((it) => it !== leader));
  const [near, far] = hasLeader ? [leader, follower] : [follower, leader];
  const replica = await replicaOf(target);
  await separate(target, [await masterOf(target), near], [replica.name, far.name]);
}

async function lose(
  target: Aim,
  senders: readonly ProcessServer[],
  receivers: readonly ProcessServer[],
  share: number,
): Promise<void> {
  const links = linksOf(target);
  const loseFrom = (from: ProcessServer): Promise<void>[] =>
    receivers.filter((to) => to !== from).map((to) => links.lose(from.name, to.name, share));
  await Promise.all(senders.flatMap(loseFrom));
}

function linksOf({ cluster }: Aim): Namespaces {
  if (cluster.network instanceof Namespaces) return cluster.network;
  throw new Error('The loopback interface has no links that could be bad');
}

async function replicaOf(target: Aim): Promise<ProcessServer> {
  return target.prng.pick(await replicasOf(target));
}

async function replaceDisks(servers: readonly ProcessServer[]): Promise<void> {
  await kill(servers);
  for (const { folder } of servers) rmSync(`${folder}/store`, { recursive: true });
}
