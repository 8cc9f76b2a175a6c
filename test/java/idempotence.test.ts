/** An unmodified Java client and a topic with `message.idempotent=true`, while answers are lost. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Reader } from '../../client/mod.ts';
import { PORTS } from '../cluster/layout.ts';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import { peer, runMqadmin } from '../processes/java.ts';
import { LosingRelay } from '../processes/losing-relay.ts';

const MESSAGES = 300;

let cluster: ProcessCluster;
let broker: string;
let relay: LosingRelay;

beforeAll(async () => {
  cluster = await ProcessCluster.make({ groups: [{ name: 'a' }] });
  // Where clients look for the broker.
  const { address } = cluster.network.host('relay');
  cluster.server('a0').configure([`brokerIP1=${address}`]);
  await cluster.heal();
  broker = cluster.server('a0').address;
  relay = await LosingRelay.start(`${address}:${PORTS.broker}`, broker);
});

afterAll(async () => {
  await relay[Symbol.asyncDispose]();
  await cluster[Symbol.asyncDispose]();
});

function mqadmin(...command: string[]): Promise<string> {
  return runMqadmin(command, { folder: cluster.folder, nameServer: cluster.nameServers });
}

/** Sends with the Java client; returns how often each message is in the topic, except one. */
async function sendTo(topic: string): Promise<Map<string, number>> {
  await using client = peer(['client', 'SendOnce', cluster.nameServers, topic, String(MESSAGES)], {
    folder: cluster.folder,
  });
  const [, published = ''] = await client.seen(/published (\w+)/, 240_000);
  const times = new Map<string, number>();
  let last = 0;
  const done = Promise.withResolvers<void>();
  await using _ = await Reader.start({
    nameServers: cluster.nameServers,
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
  const wish = `updateTopic -b ${broker} -t Once -r 4 -w 4 -a +message.idempotent=true`;
  expect(await mqadmin(...wish.split(' '))).toContain('success');
  const before = relay.lost;
  const times = await sendTo('Once');
  expect(relay.lost - before).toBeGreaterThan(MESSAGES / 4);
  expect(times.size).toBe(MESSAGES - 1);
  expect([...times].filter(([, count]) => count !== 1)).toEqual([]);
});

test('without it, the same client stores some messages several times', async () => {
  expect(await mqadmin('updateTopic', '-b', broker, '-t', 'Any', '-r', '4', '-w', '4')).toContain(
    'success',
  );
  const times = await sendTo('Any');
  expect(times.size).toBe(MESSAGES - 1);
  expect([...times.values()].filter((count) => count > 1).length).toBeGreaterThan(MESSAGES / 8);
});
