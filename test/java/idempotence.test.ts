/** An unmodified Java client and a topic with `message.idempotent=true`, while answers are lost. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Reader } from '../../client/mod.ts';
import type { BrokerProcess } from '../processes/broker-process.ts';
import { startBroker, startNameServer } from '../processes/gantry.ts';
import { peer, runMqadmin } from '../processes/java.ts';
import { LosingRelay } from '../processes/losing-relay.ts';
import type { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';

const NAME_SERVER = '127.0.26.2:9876';
const BROKER = '127.0.26.1:10911';
/** Where clients look for the broker. */
const RELAY = '127.0.26.3:10911';
const MESSAGES = 300;

const scratch = new Scratch();
let nameServer: Running;
let broker: BrokerProcess;
let relay: LosingRelay;

beforeAll(async () => {
  nameServer = await startNameServer(NAME_SERVER, `${scratch.path}/nameserver`);
  broker = await startBroker({
    address: BROKER,
    folder: `${scratch.path}/broker`,
    nameServer: NAME_SERVER,
    options: { brokerIP1: '127.0.26.3' },
  });
  relay = await LosingRelay.start(RELAY, BROKER);
});

afterAll(async () => {
  await relay[Symbol.asyncDispose]();
  await broker.process.stop();
  await nameServer.stop();
  scratch[Symbol.dispose]();
});

function mqadmin(...command: string[]): Promise<string> {
  return runMqadmin(command, { folder: scratch.path, nameServer: NAME_SERVER });
}

/** Sends with the Java client; returns how often each message is in the topic, except one. */
async function sendTo(topic: string): Promise<Map<string, number>> {
  await using client = peer(['client', 'SendOnce', NAME_SERVER, topic, String(MESSAGES)], {
    folder: scratch.path,
  });
  const [, published = ''] = await client.seen(/published (\w+)/, 240_000);
  const times = new Map<string, number>();
  let last = 0;
  const done = Promise.withResolvers<void>();
  await using _ = await Reader.start({
    nameServers: NAME_SERVER,
    topic,
    startFrom: 'first',
    onMessage: ({ body }) => {
      const text = body.toString();
      times.set(text, (times.get(text) ?? 0) + 1);
      last = Date.now();
    },
  });
  const look = setInterval(() => {
    if (last > 0 && Date.now() - last > 2000) done.resolve();
  }, 100);
  await done.promise;
  clearInterval(look);
  // A consumer has published this one again. That it meant, so each try was stored.
  expect(times.get(published)).toBeGreaterThan(1);
  times.delete(published);
  return times;
}

test('mqadmin sets the attribute, and then each message is stored once', async () => {
  const wish = `updateTopic -b ${BROKER} -t Once -r 4 -w 4 -a +message.idempotent=true`;
  expect(await mqadmin(...wish.split(' '))).toContain('success');
  const before = relay.lost;
  const times = await sendTo('Once');
  expect(relay.lost - before).toBeGreaterThan(MESSAGES / 4);
  expect(times.size).toBe(MESSAGES - 1);
  expect([...times].filter(([, count]) => count !== 1)).toEqual([]);
});

test('without it, the same client stores some messages several times', async () => {
  expect(await mqadmin('updateTopic', '-b', BROKER, '-t', 'Any', '-r', '4', '-w', '4')).toContain(
    'success',
  );
  const times = await sendTo('Any');
  expect(times.size).toBe(MESSAGES - 1);
  expect([...times.values()].filter((count) => count > 1).length).toBeGreaterThan(MESSAGES / 8);
});
