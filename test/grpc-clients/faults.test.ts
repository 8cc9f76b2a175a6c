/**
 * Servers fail while unmodified clients send and receive: no acknowledged message may be lost, and
 * message groups keep their order. The release level has more languages, and the search repeats each fault.
 */
import { expect, test, vi } from 'vitest';
import { isAtLeast, isSearch } from '../form.ts';
import { Scratch } from '../processes/scratch.ts';
import { Cluster } from './cluster.ts';
import { Driver, LANGUAGES, type Language } from './driver.ts';
import { findOvertaken, Ledger, LOW_LOAD } from './ledger.ts';
import { POLLING, Topic } from './topic.ts';

const TYPES = ['NORMAL', 'FIFO'] as const;
const ROUNDS = isSearch ? Number(process.env['GANTRY_STRIKES'] ?? 3) : 1;
const languages: readonly Language[] = isAtLeast('release')
  ? ['java', 'go', 'python', 'node']
  : ['java'];
/** Their failovers take a minute. */
const liteLanguages: readonly Language[] = isAtLeast('release') ? ['java'] : [];
/** By default, a message that was on its way during a fault returns after a minute. */
const proxyOptions = isSearch
  ? {}
  : {
      defaultInvisibleTimeMills: 10_000,
      renewAheadTimeMillis: 5000,
      renewSchedulePeriodMillis: 1000,
    };

const faults: Readonly<Record<string, (cluster: Cluster) => Promise<void>>> = {
  'the proxies are killed in turn': (cluster) => cluster.restartProxies('SIGKILL'),
  'the proxies are rolled': (cluster) => cluster.restartProxies('SIGTERM'),
  'the master is killed': (cluster) => cluster.killMaster(),
};

test('nothing is lost and order is kept under faults', { timeout: 900_000 * ROUNDS }, async () => {
  await using open = new AsyncDisposableStack();
  const folder = open.use(new Scratch()).path;
  const cluster = open.use(new Cluster(folder, proxyOptions));
  const drivers = languages.map((language) =>
    open.use(new Driver(language, cluster.endpoint, folder)),
  );
  await cluster.start();
  for (const [name, strike] of Object.entries(faults)) {
    console.log(name);
    const ledgers = await Promise.all(
      drivers.flatMap((driver) =>
        TYPES.map(async (type) => open.use(await startLedger(cluster, driver, type))),
      ),
    );
    await Promise.all(ledgers.map((ledger) => ledger.advance()));
    for (let round = 0; round < ROUNDS; round++) {
      await strike(cluster);
      await Promise.all(ledgers.map((ledger) => ledger.advance()));
    }
    const results = await Promise.all(ledgers.map((ledger) => ledger.settle()));
    console.table(results);
    expect.soft(results.filter(({ overtaken }) => overtaken.length > 0)).toEqual([]);
  }
});

for (const language of liteLanguages) {
  test(`${language}: lite topics keep all and their order in failovers`, {
    timeout: 300_000 * ROUNDS,
  }, async () => {
    await using open = new AsyncDisposableStack();
    const folder = open.use(new Scratch()).path;
    const cluster = open.use(new Cluster(folder, proxyOptions));
    const driver = open.use(new Driver(language, cluster.endpoint, folder));
    await cluster.start();
    const topic = await Topic.create(driver, await cluster.servers(), { type: 'LITE' });
    await topic.start('producer');
    const sequences = Array.from('abcdefghijklmnopqrstuvwxyz');
    // Both members subscribe to all, so that one could overtake the other.
    for (let member = 0; member < 2; member++) {
      await topic.start('lite-push');
      for (const sequence of sequences) await topic.start('subscribe', sequence);
    }
    const ledger = open.use(new Ledger(topic, 'LITE', { sequences, pauseMs: 10 }));
    for (let round = 0; round < ROUNDS; round++) {
      await ledger.advance(2000);
      await cluster.killMaster();
    }
    await ledger.advance(2000);
    const result = await ledger.settle();
    console.table([result]);
    expect(result.overtaken).toEqual([]);
  });
}

// The libraries for Go, Python and Rust do not send their settings to the new proxy at once.
test('the simple consumer of every library goes on with a new proxy', async () => {
  await using open = new AsyncDisposableStack();
  const folder = open.use(new Scratch()).path;
  const cluster = open.use(new Cluster(folder, {}));
  await cluster.start();
  const topics = await Promise.all(
    LANGUAGES.map(async (language) => {
      const driver = open.use(new Driver(language, cluster.endpoint, folder));
      const topic = await Topic.create(driver, await cluster.servers(), { type: 'NORMAL' });
      await Promise.all([topic.start('producer'), topic.start('simple', '*')]);
      return topic;
    }),
  );
  await cluster.restartProxies('SIGKILL');
  for (const topic of topics) {
    await vi.waitFor(() => topic.send('after'), POLLING);
    await vi.waitFor(() => topic.consume('after'), POLLING);
    expect(topic.bodies).toEqual(['after']);
  }
});

test('the ledger notices a wrong order', () => {
  expect(findOvertaken(['a0', 'b7', 'a10', 'a2', 'b8', 'a9', 'a11'])).toEqual(['a2', 'a9']);
});

async function startLedger(
  cluster: Cluster,
  driver: Driver,
  type: (typeof TYPES)[number],
): Promise<Ledger> {
  const topic = await Topic.create(driver, await cluster.servers(), { type });
  await topic.start('producer');
  // Two members, so that one could overtake the other.
  await Promise.all([topic.start('push', '*'), topic.start('push', '*')]);
  return new Ledger(topic, type, LOW_LOAD);
}
