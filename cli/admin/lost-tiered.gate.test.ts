/** Lost messages that had left the disk of the former primary. */
import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import { kvTable } from '../../protocol/bodies/mod.ts';
import { type SitePair, startSites } from '../../test/fakes/site-pair.ts';
import { fill, readNames, TIERED_SITE, waitUntilTiered } from '../../test/fakes/tiered-sites.ts';
import { STORE } from '../../test/simulation/clusters/servers.ts';
import { idOf, keyLine } from '../../test/stores/keys.ts';
import type { Invocation } from './invocation.ts';
import { listLostMessages, resendLost, showLost } from './sites.ts';

const FOLDER = `${STORE}/gantry-lost`;
const COUNT = 100;
const COMPACTED = '+cleanup.policy=COMPACTION';

type Steps = Partial<Record<'first' | 'alone' | 'last', (pair: SitePair) => unknown>>;

/** The east has tiered `COUNT` messages alone, and the west is promoted. They have not met yet. */
async function split(steps: Steps = {}) {
  const pair = await startSites({ east: TIERED_SITE, west: TIERED_SITE });
  const { simulation } = pair;
  await steps.first?.(pair);
  await simulation.settle(pair.clientOf('east-a').createTopic('prices', COMPACTED));
  const copied = await fill(pair, 'east-a', 'copied', 40);
  await waitUntilTiered(pair, 'east-a');
  await simulation.run(1000);
  const shared = pair.bucket.keys();
  const heal = simulation.network.partition('east-a', 'west-a');
  await steps.alone?.(pair);
  const alone = await fill(pair, 'east-a', 'alone', COUNT);
  await waitUntilTiered(pair, 'east-a');
  const objects = pair.bucket.keys().filter((key) => /\/\d+$/.test(key) && !shared.includes(key));
  await steps.last?.(pair);
  await simulation.settle(pair.connect('west').direct.site.promote('west-a:10911', 1));
  const run = async (command: typeof resendLost) => {
    const printed: string[] = [];
    const print = (text: string): void => void printed.push(text);
    const output = { wait() {}, stopWaiting() {}, note: print, print, form: 'table' };
    const it = { runtime: pair.asAdmin, nameServers: ['names0:9876'], ...output };
    const done = command(it as unknown as Invocation, () => Promise.resolve());
    await simulation.settle(done.catch((error) => print(String(error))));
    return printed.join('\n');
  };
  const meet = (ms = 8000) => {
    heal();
    return simulation.run(ms);
  };
  const east = pair.server('east-a').host;
  const count = () => pair.server('east-a').running.broker?.site?.lost.messageCount;
  return { pair, simulation, run, meet, east, count, copied, alone, objects };
}

test('two primaries say so, and leave no dispute behind', async () => {
  const { meet, pair, simulation } = await split();
  await simulation.run(40_000);
  const failureOf = async (name: string) => {
    const answer = await simulation.settle(pair.clientOf(name).ask('GET_BROKER_RUNTIME_INFO', {}));
    return kvTable.decode(answer?.body ?? assert.fail()).table.get('tierFailure');
  };
  for (const name of ['east-a', 'west-a']) expect(await failureOf(name)).toContain('other site');
  await meet(60_000);
  expect([await failureOf('west-a'), pair.bucket.keys('dispute')]).toEqual([undefined, []]);
});

async function putPrice(pair: SitePair): Promise<void> {
  await pair.simulation.settle(pair.clientOf('east-a').send('prices', 'p', 'KEYS\u0001k\u0002'));
}

test('they outlast cleaning and a power cut, and are counted, listed and resent in their order', async () => {
  const { alone, copied, count, east, meet, objects, pair, run, simulation } = await split();
  await meet();
  const promoted = await fill(pair, 'west-a', 'promoted', 120);
  await simulation.run(130_000);
  expect(pair.bucket.keys()).toEqual(expect.arrayContaining(objects));
  east.diskFaults.survival = 'none';
  east.crash();
  east.restart();
  await simulation.run(5000);
  expect(count()).toBe(COUNT);
  expect(await run(showLost)).toMatch(/to resend: \d+ in tiered storage/);
  expect((await run(listLostMessages)).match(/ordinary/g)).toHaveLength(COUNT);
  expect(await run(resendLost)).toMatch(/a: 100 sent$/);
  expect(await readNames(pair, 'west-a')).toEqual([...copied, ...promoted, ...alone]);
  expect(count()).toBe(0);
});

test('an outage of the bucket delays only the resend, and a missing object keeps the tail', async () => {
  const { alone, count, meet, objects, pair, run, simulation } = await split();
  pair.bucket.refuses = () => true;
  await meet();
  expect(pair.server('east-a').running.broker?.replication.follower.link).toBeDefined();
  expect(await run(showLost)).toContain('files that are not counted yet');
  expect(await run(resendLost)).toContain('Cannot read lost messages now');
  pair.bucket.refuses = () => false;
  await simulation.run(20_000);
  expect(count()).toBe(COUNT);
  for (const hidden of objects.slice(2, 4)) {
    pair.bucket.faultOf = (key) => (key === hidden ? 'hidden' : undefined);
    expect(await run(listLostMessages)).toContain('Cannot list all lost messages');
    expect(await run(resendLost)).toMatch(/Cannot resend all messages: .* is missing/);
  }
  pair.bucket.faultOf = () => undefined;
  expect(await run(resendLost)).not.toContain('Cannot');
  expect(await readNames(pair, 'west-a')).toEqual(expect.arrayContaining(alone));
});

test.each(['a copy', 'no room for a copy'])(
  'values of compacted topics that had left the log are resent too, with %s',
  async (room) => {
    const { count, east, meet, pair, run } = await split({ alone: putPrice });
    const { runtime } = pair.server('east-a').running.broker?.replication ?? assert.fail();
    if (room !== 'a copy') runtime.disk.space = () => ({ totalBytes: 1e7, freeBytes: 1e6 });
    await meet();
    expect([count(), east.filesIn(FOLDER).length > 0]).toEqual([COUNT + 1, room === 'a copy']);
    expect(await run(showLost)).toContain('1 older values of compacted topics');
    await run(resendLost);
    expect(count()).toBe(0);
    expect(await readNames(pair, 'west-a', 'prices')).toEqual(['p']);
  },
);

test.each(['tiered', 'values-0'])('a damaged file `%s` keeps the tail', async (name) => {
  const { east, meet, run, simulation } = await split({ alone: putPrice });
  await meet();
  east.flipBit(east.filesIn(FOLDER).find((path) => path.endsWith(name)) ?? '', 20);
  east.kill();
  east.restart();
  await simulation.run(5000);
  expect(await run(showLost)).toContain('damaged: ');
  expect(await run(resendLost)).toContain('a part cannot be read');
});

test('if the new primary has forgotten the common epoch, the files that it lists are not resent', async () => {
  const { alone, copied, east, meet, pair, run, simulation } = await split();
  east.kill();
  await fill(pair, 'west-a', 'promoted', 200);
  await waitUntilTiered(pair, 'west-a');
  // As on a broker that has got an empty disk since the promotion.
  const { epochs } = pair.server('west-a').running.broker?.replication ?? assert.fail();
  epochs.all = epochs.all.slice(-1);
  east.restart();
  await meet();
  expect(await run(resendLost)).not.toContain('Cannot');
  await simulation.run(1000);
  const names = await readNames(pair, 'west-a');
  expect(names.filter((name) => name.startsWith('alone'))).toEqual(alone);
  expect(names.filter((name) => name === copied[0])).toHaveLength(1);
});

test('their key counts as needed until they are resent', async () => {
  const [older, newer] = [keyLine(1), keyLine(2)];
  let keys = older;
  const { meet, pair, run, simulation } = await split({
    async first(it) {
      it.simulation.mounted.set('/keys', () => keys);
      for (const site of ['west', 'east'] as const) {
        it.startBroker(site, 'a', ['encryptionKeyPath=/keys']);
        await it.simulation.run(4000);
      }
    },
    alone(it) {
      keys = `${newer}\n${older}`;
      return it.simulation.run(2000);
    },
    last(it) {
      keys = `${older}\n${newer}`;
      return it.simulation.run(2000);
    },
  });
  await meet();
  const needed = async () => {
    const answer = await simulation.settle(
      pair.clientOf('east-a').ask('GET_BROKER_RUNTIME_INFO', {}),
    );
    return kvTable.decode(answer?.body ?? assert.fail()).table.get('encryptionKeysOfTier');
  };
  expect(await needed()).toContain(idOf(newer));
  await run(resendLost);
  expect(await needed()).toBe(idOf(older));
});
