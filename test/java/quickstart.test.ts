/** The promise of the README: the unmodified Java quick start works with `gantry up`. */
import { expect, test } from 'vitest';
import { check, describeViolations } from '../history/checker.ts';
import { JavaClient } from '../history/java-client.ts';
import { peer } from '../processes/java.ts';
import { LocalCluster } from '../processes/local-cluster.ts';

const NAME_SERVER = '127.0.24.1:9876';
const MESSAGES = 1000;
const PATIENT = { timeout: 120_000 };

const count = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0;

/** The message ids in the output of the quick start's producer or consumer. */
const ids = (text: string, pattern: RegExp): Set<string> =>
  new Set([...text.matchAll(pattern)].map((match) => match[1] ?? ''));

test('the Java quick start sends 1,000 messages and consumes 1,000', async () => {
  await using cluster = await LocalCluster.up(NAME_SERVER);
  const surroundings = { folder: cluster.folder, nameServer: cluster.nameServer };

  await using producer = peer(['quickstart-producer'], surroundings);
  const sent = await producer.done();
  expect(count(sent, /sendStatus=SEND_OK/g)).toBe(MESSAGES);

  await using consumer = peer(['quickstart-consumer'], surroundings);
  const received = await consumer.until((output) => {
    const keys = ids(output, /UNIQ_KEY=([0-9A-F]{32})/g);
    return keys.size === MESSAGES ? keys : undefined;
  }, 90_000);
  expect(received).toEqual(ids(sent, / msgId=([0-9A-F]{32})/g));
});

test('every acknowledged message survives a kill -9 of the broker in the middle of sending', async () => {
  await using cluster = await LocalCluster.up(NAME_SERVER);
  const { name } = await cluster.broker();
  const nameServers = cluster.nameServer;
  const sending = { nameServers, producers: ['prompt'], rate: 8000, consumer: 'none' } as const;
  await using producer = new JavaClient(`${cluster.folder}/producer`, sending);
  const untilAcknowledged = (count: number) =>
    expect.poll(() => producer.acknowledgements().length, PATIENT).toBeGreaterThanOrEqual(count);
  for (const count of [2000, 10_000]) {
    await untilAcknowledged(count);
    await cluster.run(['kill', name]);
  }
  await producer.resumed();
  await untilAcknowledged(20_000);
  await producer.stopSending();
  await using consumer = new JavaClient(`${cluster.folder}/consumer`, {
    nameServers,
    producers: [],
  });
  expect(describeViolations(check(await consumer.finish(producer.events)))).toEqual([]);
  expect((await cluster.broker()).restarts).toBe(2);
});
