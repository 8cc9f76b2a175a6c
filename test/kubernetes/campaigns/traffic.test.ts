/**
 * What producers and consumers see while brokers are repeatedly replaced and while the API server
 * is unavailable.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isSearch } from '../../levels/level.ts';
import { clusterManifest, entityManifest } from '../manifests.ts';
import { showOutcome } from '../traffic.ts';
import { World } from '../world.ts';
import { converged } from './operations.ts';

const ROLLS = isSearch ? 20 : 1;
const OUTAGE_MS = isSearch ? 300_000 : 20_000;
const GROUPS = 2;

let world: World;

beforeAll(async () => {
  world = await World.start();
  await world.server.apply(clusterManifest({ groups: GROUPS }));
  await world.server.apply(entityManifest('Topic', 'name: ledger'));
  await world.awaitReady('rocketmqclusters', 'it');
  await world.awaitReady('topics', 'ledger');
});

afterAll(() => world[Symbol.asyncDispose]());

const brokerPods = async (): Promise<string[]> =>
  (await world.list('pods'))
    .filter(({ metadata }) => metadata.name.includes('-broker-'))
    .map(({ metadata }) => metadata.uid);

test(
  'rolls replace every broker and lose no message',
  async () => {
    await using traffic = await world.traffic('ledger');
    for (let roll = 1; roll <= ROLLS; roll++) {
      const before = await brokerPods();
      const annotations = { roll: String(roll) };
      await world.server.apply(clusterManifest({ groups: GROUPS, annotations }));
      await converged({ world, namespace: 'default' });
      const after = await brokerPods();
      expect(after).toHaveLength(GROUPS);
      expect(before.filter((uid) => after.includes(uid))).toEqual([]);
    }
    const outcome = await traffic.finish();
    showOutcome(`${ROLLS} rolls of ${GROUPS} groups`, outcome);
    expect(outcome.violations).toEqual([]);
    expect(outcome.acknowledged).toBeGreaterThan(100 * ROLLS);
  },
  ROLLS * 60_000 + 600_000,
);

test(
  'brokers serve on without API server, and what was asked for meanwhile is done after',
  async () => {
    await using traffic = await world.traffic('ledger');
    await world.proxy.down();
    await world.server.apply(clusterManifest({ groups: GROUPS + 1 }));
    await world.mutationsIn(OUTAGE_MS);
    const outcome = await traffic.finish();
    showOutcome(`${OUTAGE_MS / 1000} s without API server`, outcome);
    expect(outcome).toMatchObject({ violations: [], refused: 0 });
    expect(await brokerPods()).toHaveLength(GROUPS);
    await world.proxy.up();
    if (!world.operator.isRunning) await world.operator.restart();
    await converged({ world, namespace: 'default' });
    expect(await brokerPods()).toHaveLength(GROUPS + 1);
  },
  OUTAGE_MS + 600_000,
);
