/**
 * Servers fail while unmodified clients send and receive: no acknowledged message may be lost, and
 * message groups keep their order. The release level has more languages, and the search repeats each fault.
 */
import { expect, test, vi } from 'vitest';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import type { Settings } from '../cluster/spec.ts';
import { isAtLeast, isSearch } from '../levels/level.ts';
import { startBalancer } from './balancer.ts';
import { Driver, LANGUAGES, type Language } from './driver.ts';
import { LOW_LOAD, Load } from './load.ts';
import { failOver, PROXIED_GROUP, restartProxies, topicServersOf } from './proxied-group.ts';
import { POLLING, Topic } from './topic.ts';

const TYPES = ['NORMAL', 'FIFO'] as const;
const ROUNDS = isSearch ? Number(process.env['GANTRY_STRIKES'] ?? 3) : 1;
const languages: readonly Language[] = isAtLeast('release')
  ? ['java', 'go', 'python', 'node']
  : ['java'];
/** Their failovers take a minute. */
const liteLanguages: readonly Language[] = isAtLeast('release') ? ['java'] : [];
/** By default, a message that was on its way during a fault returns after a minute. */
const SHORT_WAITS = [
  'defaultInvisibleTimeMills=10000',
  'renewAheadTimeMillis=5000',
  'renewSchedulePeriodMillis=1000',
];
const proxySettings = isSearch ? [] : SHORT_WAITS;

const faults: Readonly<Record<string, (cluster: ProcessCluster) => Promise<void>>> = {
  'the proxies are killed in turn': (cluster) => restartProxies(cluster, 'kill'),
  'the proxies are rolled': (cluster) => restartProxies(cluster, 'stop'),
  'the master is killed': failOver,
};

test('nothing is lost and order is kept under faults', { timeout: 900_000 * ROUNDS }, async () => {
  await using open = new AsyncDisposableStack();
  const { cluster, startDriver } = await startCluster(open, proxySettings);
  const drivers = languages.map((language) => startDriver(language));
  for (const [name, strike] of Object.entries(faults)) {
    console.log(name);
    const loads = await Promise.all(
      drivers.flatMap((driver) =>
        TYPES.map(async (type) => open.use(await startLoad(cluster, driver, type))),
      ),
    );
    await Promise.all(loads.map((load) => load.advance()));
    for (let round = 0; round < ROUNDS; round++) {
      await strike(cluster);
      await Promise.all(loads.map((load) => load.advance()));
    }
    const results = await Promise.all(loads.map((load) => load.settle()));
    console.table(results);
    expect.soft(results.filter(({ violations }) => violations.length > 0)).toEqual([]);
  }
});

for (const language of liteLanguages) {
  test(`${language}: lite topics keep all and their order in failovers`, {
    timeout: 300_000 * ROUNDS,
  }, async () => {
    await using open = new AsyncDisposableStack();
    const { cluster, startDriver } = await startCluster(open, proxySettings);
    const driver = startDriver(language);
    const topic = await Topic.create(driver, topicServersOf(cluster), { type: 'LITE' });
    await topic.start('producer');
    const sequences = Array.from('abcdefghijklmnopqrstuvwxyz');
    // Both members subscribe to all, so that one could overtake the other.
    for (let member = 0; member < 2; member++) {
      await topic.start('lite-push');
      for (const sequence of sequences) await topic.start('subscribe', sequence);
    }
    const load = open.use(new Load(topic, 'LITE', { sequences, pauseMs: 10 }));
    for (let round = 0; round < ROUNDS; round++) {
      await load.advance(2000);
      await failOver(cluster);
    }
    await load.advance(2000);
    const result = await load.settle();
    console.table([result]);
    expect(result.violations).toEqual([]);
  });
}

// The libraries for Go, Python and Rust do not send their settings to the new proxy at once.
test('the simple consumer of every library goes on with a new proxy', async () => {
  await using open = new AsyncDisposableStack();
  const { cluster, startDriver } = await startCluster(open, []);
  const topics = await Promise.all(
    LANGUAGES.map(async (language) => {
      const driver = startDriver(language);
      const topic = await Topic.create(driver, topicServersOf(cluster), { type: 'NORMAL' });
      await Promise.all([topic.start('producer'), topic.start('simple', '*')]);
      return topic;
    }),
  );
  await restartProxies(cluster, 'kill');
  for (const topic of topics) {
    await vi.waitFor(() => topic.send('after'), POLLING);
    await vi.waitFor(() => topic.consume('after'), POLLING);
    expect(topic.bodies).toEqual(['after']);
  }
});

async function startCluster(open: AsyncDisposableStack, proxy: Settings) {
  const cluster = open.use(await ProcessCluster.start({ ...PROXIED_GROUP, settings: { proxy } }));
  open.defer(() => cluster.requireNoCrash());
  const { address } = open.use(await startBalancer(cluster));
  const startDriver = (language: Language) =>
    open.use(new Driver(language, address, cluster.folder));
  return { cluster, startDriver };
}

async function startLoad(
  cluster: ProcessCluster,
  driver: Driver,
  type: (typeof TYPES)[number],
): Promise<Load> {
  const topic = await Topic.create(driver, topicServersOf(cluster), { type });
  await topic.start('producer');
  // Two members, so that one could overtake the other.
  await Promise.all([topic.start('push', '*'), topic.start('push', '*')]);
  return new Load(topic, type, LOW_LOAD);
}
