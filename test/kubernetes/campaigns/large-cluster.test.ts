/** What a new cluster of 200 broker groups costs the operator. The pods are simulated. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { isSearch } from '../../levels/level.ts';
import { clusterManifest } from '../manifests.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';
import { isConverged } from './operations.ts';

const SIZES = isSearch ? [20, 200] : [4, 20];
/** A set has at most 64 groups. */
const SETS = ['a', 'b', 'c', 'd'];
/** The operator's memory limit in its chart. */
const RSS_MAX_MIB = 384;
const TIMEOUT_MS = 300_000;

test.each(SIZES)(
  'the cluster converges with %i groups',
  async (groups) => {
    // With a lease, an operator would lose it when the machine stalls, and then end.
    const operator = { leaderElection: 'false' };
    await using world = await World.start({ isOnPaper: true, operator });
    const fromMs = Date.now();
    const options = { sets: SETS, groups: groups / SETS.length, progressDeadline: '10m' };
    await world.server.apply(clusterManifest(options));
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
  2 * TIMEOUT_MS,
);
