/** Runs every rule of `consumer-rules.ts` against every kind of consumer, with a handler and with loops. */
import { describe, expect, test } from 'vitest';
import { serversOf } from '../../test/cluster/running-cluster.ts';
import { checkRule, rules } from '../../test/fakes/client/consumer-rules.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { NAME_SERVER, singleBrokers } from '../../test/simulation/clusters/specs.ts';
import { seeds } from '../../test/simulation/seeds.ts';

const TIMES = { soonMs: 3000, invisibleMs: 10_000, pauseMs: 150_000 };

describe.each(seeds({ quick: 1, gate: 1, release: 5, search: 200 }))('seed %i', (seed) => {
  test.each(Object.entries(rules))('%s', (_, rule) =>
    SimulatedCluster.run(
      singleBrokers(1),
      async (cluster) => {
        const address = serversOf(cluster, 'broker')[0]?.address ?? '';
        const common = { nameServers: NAME_SERVER };
        const stage = { runtime: cluster.runtime, common, address, isGantry: true, ...TIMES };
        expect(await checkRule(stage, rule, 't')).toEqual({});
      },
      { seed },
    ),
  );
});
