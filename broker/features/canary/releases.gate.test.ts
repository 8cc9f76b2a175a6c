import { expect, test } from 'vitest';
import { SimulatedCluster } from '../../../test/simulation/clusters/simulated-cluster.ts';
import { singleBroker } from '../../../test/simulation/clusters/specs.ts';
import { GroupClient } from '../../../test/simulation/life/group-client.ts';
import { CanaryModel } from '../../../test/simulation/life/models/canary-model.ts';
import { seeds } from '../../../test/simulation/seeds.ts';

const SEEDS = seeds({ quick: 1, gate: 6, search: 300 });

test.each(['pull', 'pop'] as const)(
  'a group that uses %s loses nothing while canaries come and go, and its broker is killed',
  async (kind) => {
    const sum = { split: 0, handedBack: 0, restarted: 0, promoted: 0, repeats: 0 };
    for (const seed of SEEDS) {
      const groups = [singleBroker('broker', ['flushDiskType=SYNC_FLUSH'])];
      const cluster = new SimulatedCluster({ groups, nameServers: 0 }, { seed });
      const { runtime, simulation } = cluster;
      cluster.start();
      const complaints: string[] = [];
      const model = new CanaryModel((complaint) => complaints.push(complaint), kind);
      await simulation.settle(model.start(() => new GroupClient(runtime, () => ['broker:10911'])));
      for (let faults = 0; faults < 2; faults++) {
        await simulation.run(simulation.prng.between(8000, 16_000));
        cluster.server('broker').host.crash();
        cluster.start();
      }
      model.isSending = false;
      await simulation.run(30_000, () => model.isDrained);
      expect({ seed, complaints, isDrained: model.isDrained }).toEqual({
        seed,
        complaints: [],
        isDrained: true,
      });
      for (const name of Object.keys(sum) as (keyof typeof sum)[]) sum[name] += model.counts[name];
    }
    expect(Math.min(sum.split, sum.handedBack, sum.restarted)).toBeGreaterThan(0);
  },
);
