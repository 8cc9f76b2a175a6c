/** One cluster that grows to 200 broker groups, whose pods are simulated: what that costs the operator. */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isLong } from '../../form.ts';
import { clusterManifest } from '../manifests.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';
import { isConverged } from './operations.ts';

const SIZES = isLong ? [20, 200] : [2, 20];
const RSS_MAX_MIB = 300;
const TIMEOUT_MS = 1_200_000;

let world: World;

beforeAll(async () => {
  // With a lease, an operator would lose it when the machine stalls, and then end.
  world = await World.start({ isOnPaper: true, operator: { leaderElection: 'false' } });
});

afterAll(() => world[Symbol.asyncDispose]());

test.each(SIZES)(
  'the cluster converges with %i groups',
  async (groups) => {
    const fromMs = Date.now();
    await world.server.apply(clusterManifest({ groups, progressDeadline: '10m' }));
    await until(
      async () => (await world.list('rocketmqclusters', 'default')).every(isConverged),
      () => `The cluster does not converge with ${groups} groups`,
      TIMEOUT_MS,
    );
    const seconds = ((Date.now() - fromMs) / 1000).toFixed(0);
    const status = readFileSync(`/proc/${world.operator.pid}/status`, 'utf8');
    const peakMib = Number(/VmHWM:\s+(\d+) kB/.exec(status)?.[1]) / 1024;
    const reconciles = await world.operator.metric('workqueue_work_duration_seconds_count');
    console.log(
      `${groups} groups: ${seconds} s, ${peakMib.toFixed(0)} MiB, ${reconciles} reconciles`,
    );
    expect(await world.list('pods', 'default')).toHaveLength(groups + 1);
    expect(peakMib).toBeLessThan(RSS_MAX_MIB);
  },
  TIMEOUT_MS,
);
