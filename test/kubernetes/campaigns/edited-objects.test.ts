/**
 * People delete and edit the objects of a cluster that is in use. No message is lost, and the
 * cluster becomes as its manifest says again. The search prints a row for each kind of object.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { clusterManifest } from '../manifests.ts';
import { World } from '../world.ts';
import { sample } from './length.ts';
import { converged } from './operations.ts';

const TOPIC = `
apiVersion: gantrymq.io/v1alpha1
kind: Topic
metadata: { name: ledger, namespace: default }
spec: { clusterRef: { name: it } }
`;
const SAMPLE = 2;
const ROW_MS = 240_000;

/** Arguments of `kubectl`. */
const commands: readonly string[] = [
  'delete pod it-broker-0-0',
  'delete statefulset it-broker-0',
  'delete statefulset it-broker-0 --cascade=orphan',
  'scale statefulset it-broker-0 --replicas=0',
  'delete service it-broker-0',
  'delete configmap it-broker-0',
  'patch configmap it-broker-0 --type=merge -p {"data":{"broker.conf":""}}',
  'delete poddisruptionbudget it-broker-0',
  'delete serviceaccount it-broker-broker',
  'label pod it-broker-0-0 gantrymq.io/role=slave --overwrite',
  'delete statefulset it-nameserver',
  'delete nameserver it',
];

let world: World;

beforeAll(async () => {
  world = await World.start();
  await world.server.apply(clusterManifest({ groups: 2 }));
  await world.server.apply(TOPIC);
  await world.awaitReady('rocketmqclusters', 'it');
  await world.awaitReady('topics', 'ledger');
});

afterAll(() => world[Symbol.asyncDispose]());

/** Reasons of the warnings that people see with `kubectl get events`. */
async function warnings(): Promise<ReadonlySet<string>> {
  const form = 'jsonpath={range .items[?(@.type=="Warning")]}{.metadata.uid} {.reason}{"\\n"}{end}';
  const text = await world.server.kubectl(['get', 'events', '-o', form]);
  return new Set(text.split('\n').filter((line) => line !== ''));
}

test.each(sample(commands, SAMPLE))(
  'kubectl %s',
  async (command) => {
    const before = await warnings();
    await using traffic = await world.traffic('ledger');
    const fromMs = Date.now();
    await world.server.kubectl(command.split(' '));
    await converged({ world, namespace: 'default' });
    const seconds = Math.round((Date.now() - fromMs) / 1000);
    const { acknowledged, violations, refused, longestPauseMs, longestDeliveryMs } =
      await traffic.finish();
    const told = [...(await warnings())]
      .filter((line) => !before.has(line))
      .map((line) => line.split(' ')[1]);
    console.log(
      `| ${command} | ${seconds} s | ${acknowledged} acknowledged, ${violations.length} violations, ${refused} refused, longest pause ${longestPauseMs} ms, of the consumer ${longestDeliveryMs} ms | ${[...new Set(told)].join(', ')} |`,
    );
    expect(violations).toEqual([]);
    expect(acknowledged).toBeGreaterThan(100);
  },
  ROW_MS,
);

test(
  'the only broker set is deleted: its last group stays, and the cluster says why',
  async () => {
    await using traffic = await world.traffic('ledger');
    await world.server.kubectl(['delete', 'brokerset', 'it-broker', '--wait=false']);
    const condition = { type: 'NeedsAction', status: 'True' };
    await world.awaitCondition('rocketmqclusters', 'it', condition);
    const { status } = await world.require('rocketmqclusters', 'it');
    expect(JSON.stringify(status)).toContain('stays: no other group of the cluster takes messages');
    expect(await traffic.finish()).toMatchObject({ violations: [], refused: 0 });
  },
  ROW_MS,
);
