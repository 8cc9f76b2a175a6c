/**
 * With `Async`, a failover may lose the last messages of the former master, and no others. The models
 * allow no loss, so their clients rest, and each fault has a producer of its own.
 */
import { sleep } from '../../../../runtime/mod.ts';
import { Violation } from '../../checks/violation.ts';
import type { Host } from '../../host.ts';
import { ASYNC, type Cluster, quorumOf } from '../cluster.ts';
import type { World } from '../world.ts';
import { CONTROLLERS, type Fault, type Faults, roles, separate, wait } from './fault.ts';
import { Visit } from './visit.ts';

/** A healthy replica has copied a message after this time. */
const COPY_MS = 100;
const PAUSE_MS = 20;
/** The next master must acknowledge so many. */
const MESSAGES_AFTER = 5;

interface Sent {
  readonly name: string;
  readonly atMs: number;
  readonly broker: string;
}

export const asyncFaults = {
  'Async, and the master is killed': failover((_, master) => master.kill()),
  'Async, and the master loses power or its disk': failover(({ simulation }, master) => {
    master.crash();
    if (simulation.prng.chance(1, 2)) master.replaceDisk();
  }),
  'Async, and the master is cut off': failover((cluster, master) =>
    separate(cluster, [master], cluster.controllers),
  ),

  'Async, and the master hands over': withAsync(async ({ cluster }) => {
    await cluster.handOverTo(roles(cluster)[1]);
    return Number.POSITIVE_INFINITY;
  }),
} as const satisfies Faults;

/** The replicas miss the last messages, but still count as in sync. */
function failover(strike: (cluster: Cluster, master: Host) => void): Fault {
  return withAsync(async ({ cluster, serviceMs }) => {
    const [master, ...replicas] = roles(cluster);
    const keptUntilMs = cluster.simulation.nowMs - COPY_MS;
    master.mayHaveLostData = true;
    separate(cluster, [master], replicas);
    await wait(cluster, 1, 200);
    strike(cluster, master);
    await cluster.require('the master is replaced', () => cluster.master !== master, serviceMs);
    return keptUntilMs;
  });
}

/** `replaceMaster` resolves with the time until which all messages of the former master must be kept. */
function withAsync(replaceMaster: (world: World) => Promise<number>): Fault {
  const run = async (world: World): Promise<void> => {
    const { cluster } = world;
    cluster.durability = ASYNC;
    await cluster.restartInTurn();
    await sendAndCompare(new Visit(world), () => replaceMaster(world));
    await cluster.changeDurability(quorumOf(cluster.size));
    await wait(cluster, 300, 500);
  };
  return {
    only: CONTROLLERS,
    elections: 5,
    hasClients: true,
    run: (world) => world.quietly(() => run(world)),
  };
}

async function sendAndCompare(visit: Visit, replaceMaster: () => Promise<number>): Promise<void> {
  const { cluster, stage } = visit.world;
  const topic = await visit.complete('a topic is created', visit.createTopic('hasty'));
  const group = await visit.complete('a group is created', visit.createGroup('counters'));
  const sent: Sent[] = [];
  const state = { isSending: true };
  const send = async (): Promise<void> => {
    while (state.isSending) {
      const { answer, name } = await visit.send({ topic });
      sent.push({ name, atMs: cluster.simulation.nowMs, broker: brokerIn(answer.fields['msgId']) });
      await sleep(stage.runtime.clock, PAUSE_MS);
    }
  };
  const sending = send();
  await wait(cluster, 500, 1000);
  const former = cluster.master.address;
  const keptUntilMs = await replaceMaster();
  await cluster.heal();
  const isServed = () => sent.filter(({ broker }) => broker !== former).length >= MESSAGES_AFTER;
  await stage.require('the next master acknowledges messages', isServed);
  state.isSending = false;
  await visit.complete('the last message is acknowledged', sending);
  const { names } = await visit.complete('the messages are read', visit.read(group, { topic }));
  const lastKept = sent.findLastIndex((it) => it.broker === former && names.includes(it.name));
  const mustBeKept = ({ atMs, broker }: Sent, index: number): boolean =>
    broker !== former || atMs <= keptUntilMs || index < lastKept;
  const lost = sent.filter(mustBeKept).find(({ name }) => !names.includes(name));
  if (lost) throw new Violation(`${lost.name} is lost, and is not among the last of its master`);
  await visit.leave();
}

/** An id begins with the IPv4 address of the broker that has stored the message. */
function brokerIn(msgId = ''): string {
  return Buffer.from(msgId.slice(0, 8), 'hex').join('.');
}
