import { expect, test } from 'vitest';
import type { Tables, Topology } from '../../admin/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { Collector } from './collector.ts';

test.each([
  [100, 20],
  [1000, 2],
])('%i broker groups are read %i times in ten seconds, and each has a chart', (count, expected) =>
  simulated(1, async (runtime) => {
    const { clock } = runtime;
    const replicas = [{ isMaster: true, error: null, inPerSecond: 1, outPerSecond: 1 }];
    const brokerGroups = Array.from({ length: count }, (_, at) => ({
      brokerName: `g${at}`,
      replicas,
    }));
    const tables: Tables = { timestamp: 0, topics: [], groups: [], gaps: [] };
    let readings = 0;
    const collector = await Collector.start(runtime, {
      readTopology: () => {
        readings++;
        return Promise.resolve({ timestamp: clock.wallMs(), brokerGroups } as unknown as Topology);
      },
      readTables: () => Promise.resolve(tables),
    });
    await sleep(clock, 600);
    readings = 0;
    await sleep(clock, 10_000);
    collector.stop();
    expect(readings).toBe(expected);
    const chart = collector.history.read('brokerGroup/g0', '10m', clock.wallMs());
    expect(chart.series['inPerSecond']?.slice(-2)).toEqual([1, 1]);
  }),
);
