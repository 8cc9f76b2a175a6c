import { expect, test, vi } from 'vitest';
import type { SitePair } from '../../../test/fakes/site-pair.ts';
import { startSites } from '../../../test/fakes/site-pair.ts';
import { LogStream } from './log-stream.ts';

const BODY = '.'.repeat(30_000);
const NO_RETENTION = [
  'fileReservedTime=0',
  `deleteWhen=${Array.from({ length: 24 }, (_, hour) => hour).join(';')}`,
  'flushConsumerOffsetInterval=1000',
  'cleanResourceInterval=200',
];
const statusOf = (pair: SitePair, name: string) => pair.server(name).running.broker?.site?.status;

/** The log has lost its first file, with 240 KB of a compacted topic, while the standby was down. */
async function startWithGap(): Promise<SitePair> {
  const pair = await startSites({ east: NO_RETENTION });
  const [client, { simulation }] = [pair.clientOf('east-a'), pair];
  pair.server('west-a').kill();
  await simulation.settle(client.createTopic('prices', '+cleanup.policy=COMPACTION'));
  for (let key = 0; key < 9; key++) {
    await simulation.settle(client.send('prices', BODY, `KEYS\u0001${key}\u0002`));
  }
  const store = pair.server('east-a').running.broker?.store;
  for (let count = 0; count < 100 && store?.minOffset === 0; count++) await simulation.run(1000);
  return pair;
}

test('waiting for a low limit does not end the connection, and a new limit holds at once', async () => {
  const pulse = ['haHousekeepingInterval=2500', 'haSendHeartbeatInterval=500'];
  const pair = await startSites({ east: pulse, west: pulse });
  const setLimit = (bytes: number) =>
    pair.simulation.settle(
      pair.clientOf('west-a').ask('UPDATE_BROKER_CONFIG', {}, `otherSiteBytesPerSecond=${bytes}`),
    );
  using dial = vi.spyOn(LogStream.prototype, 'dial');
  await setLimit(1);
  for (let count = 0; count < 4; count++) await pair.send('east-a', BODY);
  await pair.simulation.run(5000);
  expect(statusOf(pair, 'west-a')?.own.logEnd).toBeLessThan(100_000);
  await setLimit(1_000_000);
  await pair.simulation.run(1000);
  expect(statusOf(pair, 'west-a')?.own.logEnd).toBeGreaterThan(120_000);
  expect(dial).not.toHaveBeenCalled();
});

test.each([
  ['the limit', 20_000, Infinity],
  ['a slow link', 0, 20_000],
])('compacted topics are copied once, at the rate of %s', async (_, limit, bandwidth) => {
  const pair = await startWithGap();
  pair.simulation.network.faults.bytesPerSecond = bandwidth;
  pair.startBroker('west', 'a', [`otherSiteBytesPerSecond=${limit}`]);
  await pair.simulation.run(11_000);
  expect(statusOf(pair, 'west-a')?.own.logEnd).toBe(0);
  await pair.simulation.run(9000);
  expect(statusOf(pair, 'west-a')?.own.obstacles).toEqual([]);
});

test('a broker that joins later also knows what its site has missed', async () => {
  const pair = await startWithGap();
  pair.startBroker('west', 'a');
  await pair.simulation.run(3000);
  pair.startBroker('west', 'b', ['brokerName=a', 'otherSiteAddr=east-a:10911']);
  await pair.simulation.run(1000);
  expect(statusOf(pair, 'west-a')?.missed?.bytes).toBeGreaterThan(200_000);
  expect(statusOf(pair, 'west-b')?.missed).toEqual(statusOf(pair, 'west-a')?.missed);
});
