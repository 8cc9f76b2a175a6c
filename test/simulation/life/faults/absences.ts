/**
 * Consumers, producers and replicas that stay away. A message that somebody waits for is not removed,
 * or else it is counted for its group. An answer of success means that it happened.
 */
import { topicConfigAndQueueMapping } from '../../../../protocol/bodies/mod.ts';
import { responseCodes } from '../../../../protocol/mod.ts';
import { metricsPageOf } from '../../../fakes/metrics-page.ts';
import { Violation } from '../../checks/violation.ts';
import { shuffled } from '../../core/prng.ts';
import { type Cluster, LOG_FILE_BYTES } from '../cluster.ts';
import { features } from '../features.ts';
import { PAST_RETENTION_MS } from '../world.ts';
import {
  EVERY_MODE,
  type Faults,
  passCheckpoints,
  passUntil,
  roles,
  takeOver,
  wait,
} from './fault.ts';
import { Visit } from './visit.ts';
import { beginToWait, type WaiterName, waiters } from './waiters.ts';

/** The backlog of the absent group is a twentieth of a disk. */
const BACKLOG_FILES = 12;
const DISK_BYTES = 16 * 2 ** 20;
const FULL_PERCENT = 92;
/** Longer than the disks stay full. */
const WAIT_MS = 900_000;
/** In this time, a broker checks a transaction more often than `transactionCheckMax`. */
const ALL_CHECKS_MS = 13_000;
/** Each new master gives producers this long to learn of fewer queues. */
const ROUTES_MS = 60_000;
const NEXT_SCAN_MS = 5600;
const CHECKPOINTS_MAX = 20;
const ATTEMPTS_MAX = 8;
const QUEUES = { before: 4, after: 2 };

export const absences = {
  'disks fill slowly while a group is away': {
    only: EVERY_MODE,
    elections: 3,
    sleepsOften: true,
    hasClients: true,
    run: (world) => world.quietly(() => fillDisks(new Visit(world))),
  },

  'disks fill slowly while timers, transactions, pops and dead letters wait': {
    only: EVERY_MODE,
    elections: 3,
    sleepsOften: true,
    hasClients: true,
    run: (world) => world.quietly(() => pressWaiters(new Visit(world))),
  },

  'groups away past the retention': {
    only: EVERY_MODE,
    elections: 3,
    sleepsOften: true,
    hasClients: true,
    requires: ['hour of deleteWhen'],
    run: (world) => world.quietly(() => outlastRetention(new Visit(world))),
  },

  'a producer of transactions is away for long': {
    only: EVERY_MODE,
    elections: 3,
    hasClients: true,
    async run(world) {
      const visit = new Visit(world);
      const receive = await beginToWait(visit, ['an open transaction'], WAIT_MS);
      await wait(world.cluster, ALL_CHECKS_MS, ALL_CHECKS_MS);
      await maybeChangeMaster(world.cluster);
      await world.quietly(receive);
      await visit.leave();
    },
  },

  'fewer queues while messages are unread': {
    only: EVERY_MODE,
    elections: 3,
    sleepsOften: true,
    hasClients: true,
    run: (world) => removeQueues(new Visit(world)),
  },

  'all replicas away': {
    elections: 3,
    hasClients: true,
    async run(world) {
      const { cluster } = world;
      const [master, ...replicas] = roles(cluster);
      const { client } = new Visit(world);
      const requireRefusals = async (): Promise<void> => {
        for (let count = 0; count < 4; count++) {
          await wait(cluster, 500, 1000);
          const offset = await cluster.simulation.settle(client.send('probes', 'alone'));
          if (offset !== undefined) throw new Violation('a message with one copy is acknowledged');
        }
      };
      for (const host of replicas) {
        await wait(cluster, 0, cluster.simulation.prng.pick([0, 3000]));
        host.kill();
      }
      await requireRefusals();
      if (cluster.simulation.prng.chance(1, 2)) return;
      master.kill();
      cluster.start(master);
      await requireRefusals();
    },
  },
} as const satisfies Faults;

async function fillDisks(visit: Visit): Promise<void> {
  const { cluster, holdsLog, isTiered, models } = visit.world;
  const { group, sent, topic } = await leaveBacklog(visit, 'absent', BACKLOG_FILES);
  await raisePressure(visit, 2);
  const hasOthers = holdsLog || [...models.keys()].some((name) => features[name].blocksDisk);
  // With a bucket, no message keeps a file on the disk.
  const isOnlyBlocker = !isTiered && !hasOthers;
  const isNamed = async (): Promise<boolean> =>
    (await findRefusal(visit))?.includes(group) === true;
  // Files that all have read may go first.
  const wasNamed = !isOnlyBlocker || (await crowdUntil(cluster, isNamed));
  const refusal = await findRefusal(visit);
  await visit.complete('the group returns', visit.consume(group, { topic }, sent));
  if (!wasNamed) throw new Violation(`no refusal names ${group}: ${refusal}`);
  const isAccepted = async (): Promise<boolean> => (await findRefusal(visit)) === undefined;
  if (isOnlyBlocker && !(await passUntil(cluster, isAccepted, CHECKPOINTS_MAX))) {
    throw new Violation(`sends are still refused: ${await findRefusal(visit)}`);
  }
  await freeDisks(cluster);
  await visit.leave();
}

async function pressWaiters(visit: Visit): Promise<void> {
  const { cluster, fill } = visit.world;
  await fill(1);
  const receive = await beginToWait(visit, drawWaiters(cluster), WAIT_MS);
  await fill(3);
  await raisePressure(visit, 4);
  await freeDisks(cluster);
  await maybeChangeMaster(cluster);
  await receive();
  await visit.leave();
}

/** Only the clients of the visit wait for messages. Then the disks pass each level of the brokers. */
async function raisePressure(visit: Visit, checkpointsALevel: number): Promise<void> {
  const { allowRemoval, cluster } = visit.world;
  await visit.complete('other topics are read', visit.readOtherTopics());
  allowRemoval();
  for (const percent of [80, 87, FULL_PERCENT]) {
    await crowdDisks(cluster, percent, checkpointsALevel);
  }
}

/** Keeps the disks full, whatever the brokers remove. Resolves with whether `isMet` has become true. */
async function crowdUntil(cluster: Cluster, isMet: () => Promise<boolean>): Promise<boolean> {
  for (let count = 0; count < CHECKPOINTS_MAX; count++) {
    if (await isMet()) return true;
    await crowdDisks(cluster, FULL_PERCENT, 1);
  }
  return false;
}

/** Why a send fails now; undefined if it succeeds. After a sleep, a master may still miss replicas. */
async function findRefusal({ client, world: { cluster } }: Visit): Promise<string | undefined> {
  for (let count = 0; count < ATTEMPTS_MAX; count++) {
    await wait(cluster, 400, 400);
    const offset = await cluster.simulation.settle(client.send('probes', 'is there room'));
    if (offset !== undefined) return undefined;
    if (client.refusal?.code === responseCodes.SERVICE_NOT_AVAILABLE) break;
  }
  return client.refusal?.remark ?? 'no answer';
}

async function outlastRetention(visit: Visit): Promise<void> {
  const { allowRemoval, cluster, fill, holdsLog, isTiered } = visit.world;
  const early = await leaveBacklog(visit, 'back-early', 2);
  const late = await leaveBacklog(visit, 'back-late', 2);
  const end = cluster.endOf(cluster.master);
  const receive = await beginToWait(visit, drawWaiters(cluster), 2 * PAST_RETENTION_MS);
  await fill(2);
  allowRemoval();
  await cluster.skip(PAST_RETENTION_MS);
  await passCheckpoints(cluster);
  await cluster.heal();
  await visit.complete('a group returns', visit.consume(early.group, early, early.sent));
  await crowdDisks(cluster, 80, 3);
  const isRemoved = () =>
    cluster.brokers.every(
      (host) => (cluster.brokerOn(host)?.store.minOffset ?? 0) > end - LOG_FILE_BYTES,
    );
  if (!holdsLog && !(await passUntil(cluster, isRemoved, CHECKPOINTS_MAX))) {
    throw new Violation('expired messages of an absent group fill the disks');
  }
  await freeDisks(cluster);
  await maybeChangeMaster(cluster);
  const { names } = await visit.complete('the other group returns', visit.read(late.group, late));
  const lost = late.sent.filter((name) => !names.includes(name)).length;
  if (isTiered && lost > 0) throw new Violation(`${late.group} has lost ${lost} tiered messages`);
  // Also a message without an acknowledgement may have been stored.
  requireCounted(cluster, late.group, late.end - names.length);
  requireCounted(cluster, early.group, 0);
  await receive();
  await visit.leave();
}

async function removeQueues(visit: Visit): Promise<void> {
  const { cluster } = visit.world;
  const sendAndShrink = async () => {
    const topic = await visit.createTopic('shrinking', QUEUES.before);
    const group = await visit.createGroup('behind');
    const sent: string[] = [];
    for (let queueId = 0; queueId < QUEUES.before; queueId++) {
      await visit.commit(group, { topic, queueId }, 0);
      sent.push((await visit.send({ topic, queueId })).name);
    }
    await visit.client.createTopic(topic, '', QUEUES.after);
    return { group, sent, topic };
  };
  const { group, sent, topic } = await visit.complete('queues are removed', sendAndShrink());
  await passCheckpoints(cluster, 1);
  await maybeChangeMaster(cluster);
  const countQueues = async (): Promise<number> => {
    const { body } = await visit.complete(
      'the topic is shown',
      visit.insist('GET_TOPIC_CONFIG', { topic }),
    );
    return topicConfigAndQueueMapping.decode(body).readQueueNums;
  };
  const queues = await countQueues();
  if (queues < QUEUES.before) {
    throw new Violation(`${group} sees ${queues} of ${QUEUES.before} queues with unread messages`);
  }
  for (const [queueId, name] of sent.entries()) {
    await visit.complete('the group reads', visit.consume(group, { topic, queueId }, [name]));
  }
  const areRemoved = async (): Promise<boolean> => {
    await cluster.skip(ROUTES_MS);
    // A name server drops a broker that has slept, and so fails the scan that comes at once.
    await wait(cluster, NEXT_SCAN_MS, NEXT_SCAN_MS);
    return (await countQueues()) === QUEUES.after;
  };
  if (!(await passUntil(cluster, areRemoved, CHECKPOINTS_MAX))) {
    throw new Violation('removed queues stay although they are read');
  }
  await visit.leave();
}

/** A group commits the start of a new topic and goes away. Then the messages come. */
function leaveBacklog(visit: Visit, word: string, files: number) {
  const leave = async () => {
    const [topic, group] = [
      await visit.createTopic(`for-${word}`),
      await visit.createGroup(`${word}-group`),
    ];
    await visit.commit(group, { topic }, 0);
    const sent = await visit.sendFiles(topic, files);
    const { fields } = await visit.insist('GET_MAX_OFFSET', { topic, queueId: 0 });
    return { group, sent, topic, end: Number(fields['offset']) };
  };
  return visit.complete('a group gets a backlog', leave());
}

/** Often only one, because a file that stays for one waiter saves the others too. */
function drawWaiters({ simulation: { prng } }: Cluster): WaiterName[] {
  const all = shuffled(prng, Object.keys(waiters) as WaiterName[]);
  return prng.chance(1, 2) ? all : all.slice(0, 1);
}

/** Another program fills the disk of each broker to this level. */
async function crowdDisks(cluster: Cluster, percent: number, checkpoints: number): Promise<void> {
  for (const { diskFaults, usedBytes } of cluster.brokers) {
    const totalBytes = Math.max(DISK_BYTES, 2 * usedBytes);
    diskFaults.crowded = {
      totalBytes,
      foreignBytes: Math.floor((totalBytes * percent) / 100) - usedBytes,
    };
  }
  await passCheckpoints(cluster, checkpoints);
}

async function freeDisks(cluster: Cluster): Promise<void> {
  for (const { diskFaults } of cluster.brokers) diskFaults.crowded = undefined;
  await passCheckpoints(cluster, 1);
  await cluster.heal();
}

async function maybeChangeMaster(cluster: Cluster): Promise<void> {
  await cluster.heal();
  await takeOver(cluster, cluster.simulation.prng.pick(cluster.brokers));
}

function requireCounted(cluster: Cluster, group: string, lost: number): void {
  const broker = cluster.brokerOn(cluster.master);
  const counted = (broker === undefined ? '' : metricsPageOf(broker.registry))
    .split('\n')
    .filter(
      (line) => line.startsWith('gantry_removed_unread_messages_total') && line.includes(group),
    )
    .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
  if (counted !== lost) {
    throw new Violation(`${group} has lost ${lost} messages, and ${counted} are counted`);
  }
}
