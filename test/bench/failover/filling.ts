/** Fills the tables of a group. An election meanwhile only delays that. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { RemotingClient } from '../../../network/remoting/mod.ts';
import type { ProcessCluster } from '../../cluster/process-cluster.ts';
import { makeTopics } from '../admin.ts';
import { Caller, WAIT_SECONDS } from './caller.ts';
import { addressOfMaster } from './group.ts';

/** The committed messages in it are also those that are popped. */
export const ORDERS = 'orders';
export const OTHERS = 'others';
const IN_FLIGHT = 512;
const ENTRIES_PER_TOPIC = 100;
const LIGHT_QUEUES_PER_MESSAGE = 100;
/** For pops whose answer is lost, and for those after the failover. */
const EXTRA_MESSAGES = 10_000;
/** Rounds in a row that add nothing. */
const FAILED_ROUNDS_MAX = 30;

type Add = (caller: Caller, index: number) => Promise<unknown>;

export async function fill(
  cluster: ProcessCluster,
  client: RemotingClient,
  size: number,
): Promise<void> {
  const step = async (what: string, count: number, add: Add): Promise<void> => {
    const startedMs = performance.now();
    await repeat(async () => new Caller(client, await addressOfMaster(cluster)), count, add);
    console.log(`  ${count} ${what}: ${((performance.now() - startedMs) / 1000).toFixed(1)} s`);
  };
  const topics = Array.from({ length: Math.ceil(size / ENTRIES_PER_TOPIC) }, (_, at) => `t-${at}`);
  await step('first message', 1, (caller) => caller.send(OTHERS));
  await makeTopics(await addressOfMaster(cluster), [ORDERS, ...topics]);
  await step('topics with a message', topics.length, (caller, at) => caller.send(`t-${at}`));
  await step('open transaction', 1, (caller) =>
    caller.begin(OTHERS, { CHECK_IMMUNITY_TIME_IN_SECONDS: String(WAIT_SECONDS) }),
  );
  await step('ended transactions', size, async (caller) =>
    caller.commit(await caller.begin(ORDERS)),
  );
  await step('timers', size, (caller, at) =>
    caller.send(OTHERS, { TIMER_DELAY_SEC: String(WAIT_SECONDS + (at % 3600)) }),
  );
  await step('messages for light queues', Math.ceil(size / LIGHT_QUEUES_PER_MESSAGE), feedQueues);
  await step('light queues with an offset', size, commitOffset);
  await step('extra messages', EXTRA_MESSAGES, (caller) => caller.send(ORDERS));
  await step('POP checkpoints', size, (caller) => caller.pop(ORDERS));
}

function feedQueues(caller: Caller, index: number): Promise<unknown> {
  const length = LIGHT_QUEUES_PER_MESSAGE;
  const names = Array.from({ length }, (_, at) => `%LMQ%${index * length + at}`);
  return caller.send(OTHERS, { INNER_MULTI_DISPATCH: names.join(',') });
}

function commitOffset(caller: Caller, index: number): Promise<unknown> {
  return caller.ask('UPDATE_CONSUMER_OFFSET', {
    consumerGroup: '%LMQ%readers',
    topic: `%LMQ%${index}`,
    queueId: '0',
    commitOffset: '1',
  });
}

/** A round ends at its first failure. The next one looks for the master again. */
async function repeat(connect: () => Promise<Caller>, count: number, add: Add): Promise<void> {
  const left = Array.from({ length: count }, (_, at) => count - 1 - at);
  for (let failedRounds = 0; ; await sleep(500)) {
    const caller = await connect();
    const leftBefore = left.length;
    const errors: unknown[] = [];
    const work = async (): Promise<void> => {
      while (errors.length === 0 && left.length > 0) {
        const index = left.pop() as number;
        await add(caller, index).catch((error: unknown) => {
          errors.push(error);
          left.push(index);
        });
      }
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, work));
    if (left.length === 0) return;
    failedRounds = left.length < leftBefore ? 0 : failedRounds + 1;
    if (failedRounds === FAILED_ROUNDS_MAX) throw errors[0];
    console.log(`  ${left.length} left after ${String(errors[0])}`);
  }
}
