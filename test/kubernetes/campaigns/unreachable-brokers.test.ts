/**
 * The operator cannot reach some pods of a group that serves all the time. So every status or event
 * that says otherwise is untrue, and no pod or claim may be replaced.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { KubernetesCluster } from '../../cluster/kubernetes-cluster.ts';
import { firstSeed, isSearch } from '../../levels/level.ts';
import type { KubeObject } from '../kube-api.ts';
import { drop, startOperatorWithDrops } from '../operator-network.ts';
import type { OperatorProcess } from '../operator-process.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';
import { History } from './history.ts';
import { sample } from './length.ts';

interface Stated {
  readonly type: string;
  readonly status: string;
  readonly message: string;
}

const SET = 'it-main';
const BROKERS = ['it-main-0-0', 'it-main-0-1', 'it-main-0-2'];
const SERVERS = ['it-nameserver-0', 'it-controller-0'];
/** The conditions that are true of a whole group, and may therefore never be False. */
const GOOD = ['Ready', 'ReplicationHealthy', 'VolumesReady'];
/** The conditions that may never be True. */
const BAD = ['Stalled', 'NeedsAction'];
const VERDICT = /lost|empty|no master|not in sync|restore|in sync are/;

const pods = fc.subarray([...BROKERS, ...SERVERS], { minLength: 1 });
const generated = await fc.sample(fc.array(pods, { minLength: 2, maxLength: 3 }), {
  seed: firstSeed,
  numRuns: 16,
});

let world: World;
let cluster: KubernetesCluster;
let operator: OperatorProcess;

beforeAll(async () => {
  world = await World.start({ operator: false });
  operator = await startOperatorWithDrops(world);
  cluster = await KubernetesCluster.start(world, {
    groups: [{ name: 'main', replication: 'controllers' }],
  });
  await cluster.admin((admin) => admin.putTopic({ topic: 'orders', cluster: 'it' }));
});

afterAll(async () => {
  await operator.stop();
  await world[Symbol.asyncDispose]();
});

/** Drops the packets to `silent` until the status shows it, and then for `durationMs` more. */
async function silence(silent: readonly string[], durationMs: number): Promise<void> {
  drop(world, { hosts: silent.map((pod) => world.node.address(pod)) });
  const unknown = async (): Promise<string> => {
    const [{ members }] = (await world.require('brokersets', SET))['status'].groupStatus;
    const all = members as { pod: string; role: string }[];
    return all.flatMap(({ pod, role }) => (role === 'Unknown' ? [pod] : [])).join();
  };
  await until(
    async () => (await unknown()) === BROKERS.filter((pod) => silent.includes(pod)).join(),
    async () => `Expected no answer from ${silent.join()}, not from ${await unknown()}`,
  );
  await sleep(durationMs);
}

function untruthsOf({ status }: KubeObject): string[] {
  const untrue = (status.conditions as Stated[]).filter(
    (one) =>
      (GOOD.includes(one.type) && one.status === 'False') ||
      (BAD.includes(one.type) && one.status === 'True') ||
      VERDICT.test(one.message),
  );
  const [{ inSync = 3 } = {}] = (status.groupStatus ?? []) as { inSync?: number }[];
  const counts = inSync === 3 ? [] : [`inSync: ${inSync}`];
  return [...counts, ...untrue.map(({ type, message }) => `${type}: ${message}`)];
}

async function identities(): Promise<string[]> {
  const all = [...(await world.list('pods')), ...(await world.list('persistentvolumeclaims'))];
  return all.map(({ metadata }) => `${metadata.name} ${metadata.uid}`);
}

const cases = [
  // First only one broker shows its messages, and then only the two others.
  { steps: [BROKERS.slice(1), BROKERS.slice(0, 1)], durationMs: 25_000 },
  // The operator asks an idle set every ten seconds.
  ...sample(generated, 3).map((steps) => ({ steps, durationMs: isSearch ? 11_000 : 4000 })),
];

test.each(cases.map((one) => ({ ...one, shown: one.steps.join(', then ') })))(
  'nothing untrue is said, and nothing is lost: $shown',
  async ({ steps, durationMs }) => {
    // The same process would merge the events with those of the last case, and write them late.
    await operator.restart();
    const before = await identities();
    await using traffic = await world.traffic('orders', { senders: 1, pauseMs: 100 });
    using history = await History.start(world.api);
    for (const silent of steps) await silence(silent, durationMs);
    await silence([], 0);
    await cluster.heal();
    const states = [...history.of('brokersets', SET), ...history.of('rocketmqclusters', 'it')];
    const events = history.of('events', 'it').map((event) => String(event['message']));
    const { acknowledged, violations } = await traffic.finish();
    console.log(`${JSON.stringify(steps)}: ${states.length} states, ${acknowledged} messages`);
    expect([...new Set(states.flatMap(untruthsOf))]).toEqual([]);
    expect(events.filter((message) => VERDICT.test(message))).toEqual([]);
    expect(await identities()).toEqual(before);
    expect(violations).toEqual([]);
  },
);
