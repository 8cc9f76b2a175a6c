/**
 * A Java consumer holds many messages without acknowledging them: 100,000 with
 * GANTRY_LEVEL=search. None may be lost. The memory of proxy and broker is printed.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Producer } from '../../client/mod.ts';
import { isSearch } from '../levels/level.ts';
import { startBroker, startNameServer, startProxy } from '../processes/gantry.ts';
import type { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { Driver } from './driver.ts';
import { Topic } from './topic.ts';

const SERVERS = { nameServer: '127.0.45.21:9876', broker: '127.0.45.22:10911' };
const PROXY = '127.0.45.23:8081';
const QUERY_CONSUMER_OFFSET = 14;
const BATCH_COUNT = 1000;

const COUNT = isSearch ? 100_000 : 1000;
/** A renewal that is late on a busy machine rightly lets its message come again. */
const INVISIBLE_MS = isSearch ? 60_000 : 20_000;
const proxyOptions = isSearch
  ? {}
  : {
      defaultInvisibleTimeMills: INVISIBLE_MS,
      renewAheadTimeMillis: 12_000,
      renewSchedulePeriodMillis: 500,
    };

test('a simple consumer gets every message again that it has not acknowledged', async () => {
  await using open = new AsyncDisposableStack();
  const { topic, printMemory } = await startWithBacklog(open);
  await topic.start('simple', '*');
  const receive = (seconds: number) => () =>
    Promise.allSettled(Array.from({ length: 32 }, () => topic.run('receive', seconds)));
  await topic.until(() => countMessages(topic, 1) === COUNT, receive(INVISIBLE_MS / 1000));
  printMemory('all received');
  await topic.until(() => countMessages(topic, 2) === COUNT, receive(INVISIBLE_MS / 1000));
  printMemory('all received again');
  expect(topic.got.filter(({ attempt }) => attempt === 1).length).toBeLessThanOrEqual(COUNT);
}, 900_000);

test('the messages of a stalled push consumer stay invisible until it goes on', async () => {
  await using open = new AsyncDisposableStack();
  const { topic, printMemory, broker } = await startWithBacklog(open);
  // With room for every message twice, the consumer would fetch those that become visible.
  await topic.start('stall', 2 * COUNT);
  const fields = { consumerGroup: topic.name, topic: topic.name, queueId: 0 };
  await topic.until(async () => {
    const answer = await broker.call({ code: QUERY_CONSUMER_OFFSET, fields });
    return Number(answer.fields['offset']) === COUNT;
  });
  printMemory('all received');
  await sleep(INVISIBLE_MS * 1.25);
  printMemory('all renewed');
  await topic.run('resume');
  await topic.until(() => countMessages(topic, 1) === COUNT);
  await topic.start('producer');
  await topic.send('last');
  await topic.until(() => topic.has('last'));
  printMemory('all consumed');
  expect(topic.got.length).toBe(COUNT + 1);
}, 900_000);

async function startWithBacklog(open: AsyncDisposableStack) {
  const folder = open.use(new Scratch()).path;
  const { nameServer } = SERVERS;
  open.use(await startNameServer(nameServer, `${folder}/names`));
  const server = open.use(
    await startBroker({ address: SERVERS.broker, folder: `${folder}/broker`, nameServer }),
  );
  const proxy = open.use(
    await startProxy({
      address: PROXY,
      folder: `${folder}/proxy`,
      nameServers: nameServer,
      options: proxyOptions,
    }),
  );
  const topic = await Topic.create(open.use(new Driver('java', PROXY, folder)), SERVERS, {
    type: 'NORMAL',
  });
  const broker = open.use(await Wire.connect(SERVERS.broker));
  await using producer = Producer.start({ nameServers: nameServer, group: 'backlog' });
  const queue = { topic: topic.name, brokerName: 'broker-a', queueId: 0 };
  for (let sent = 0; sent < COUNT; sent += BATCH_COUNT) {
    const batch = Array.from({ length: BATCH_COUNT }, (_, index) => ({
      topic: topic.name,
      body: String(sent + index).padEnd(100, '.'),
    }));
    await producer.sendBatch(batch, { queue, timeoutMs: 60_000 });
  }
  const printMemory = (when: string): void => {
    console.log(
      `${when}: proxy ${residentMiB(proxy)} MiB, broker ${residentMiB(server.process)} MiB`,
    );
  };
  printMemory(`${COUNT} sent`);
  return { topic, broker, printMemory };
}

/** How many different messages have arrived with this attempt or a later one. */
function countMessages({ got }: Topic, attemptMin: number): number {
  return new Set(got.filter(({ attempt }) => attempt >= attemptMin).map(({ body }) => body)).size;
}

function residentMiB({ pid }: Running): number {
  const [, kiB] = /VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return Math.round(Number(kiB) / 1024);
}
