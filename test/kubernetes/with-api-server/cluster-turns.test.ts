/** After an upgrade of the operator its clusters get the new version one after another. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isSearch } from '../../levels/level.ts';
import { fewestReady } from '../fewest-ready.ts';
import { hasCondition } from '../kube-api.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

/** In alphabetical order, in which clusters take turns. */
const NAMES = Array.from({ length: isSearch ? 20 : 3 }, (_, index) => `c${10 + index}`);
const TIMEOUT_MS = isSearch ? 1_800_000 : 900_000;
const OLD = '0.3.1';

let world: World;

beforeAll(async () => {
  world = await World.start({ isOnPaper: true, operator: { upgradePause: 2 } });
});

afterAll(async () => {
  await world[Symbol.asyncDispose]();
});

const clusters = () => Promise.all(NAMES.map((name) => world.require('rocketmqclusters', name)));

test(
  'one cluster at a time, and the others say what they wait for',
  async () => {
    await world.server.apply(
      NAMES.map(
        (name) => `
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: ${name}, namespace: default }
spec:
  auth: { enabled: false }
  version: ${OLD}
  nameServer: { replicas: 1 }
  brokerSets: [{ name: main, replicas: 1, durability: Async, update: { settle: 1s } }]
`,
      ).join('---'),
    );
    for (const name of NAMES) await world.awaitReady('rocketmqclusters', name);
    const fewest = await fewestReady(world.api, '-main-');
    const fromMs = Date.now();
    for (const name of NAMES) {
      await world.patch('rocketmqclusters', name, { spec: { version: null } });
    }
    const busy = new Set<string>();
    const waiting = new Set<string>();
    await until(
      async () => {
        const now = await clusters();
        const upgrading = now.filter(({ status }) => status?.['upgrade'] !== undefined);
        busy.add(upgrading.map(({ metadata }) => metadata.name).join(' and '));
        for (const one of now) {
          if (hasCondition(one, { type: 'UpgradePending' })) waiting.add(one.metadata.name);
        }
        return now.every(
          (one) =>
            one['status']?.version !== OLD && hasCondition(one, { type: 'Ready', status: 'True' }),
        );
      },
      () => `busy: ${[...busy].join('; ')}`,
      TIMEOUT_MS,
    );
    const seconds = Math.round((Date.now() - fromMs) / 1000);
    const down = NAMES.length - fewest();
    console.log(`${NAMES.length} clusters in ${seconds} s; groups that were down at once: ${down}`);
    expect(down).toBeLessThanOrEqual(1);
    busy.delete('');
    expect([...busy].toSorted()).toEqual(NAMES);
    expect([...waiting].toSorted()).toEqual(NAMES.slice(1));
  },
  TIMEOUT_MS,
);
