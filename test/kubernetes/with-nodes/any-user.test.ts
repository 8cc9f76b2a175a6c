/**
 * All kinds of pods under Pod Security "restricted", as OpenShift runs them: with a user that the
 * image does not know, in the group 0. The manifest names the ids that OpenShift would add.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { lenientKind } from '../lenient-kind.ts';
import { plugin } from '../plugin.ts';
import { startNodes } from '../real-nodes.ts';
import { Namespace, SLOW_MS } from './namespace.ts';

const ID = 1_000_680_000;
const IDS = JSON.stringify({ runAsUser: ID, fsGroup: ID });
const POD = `pod: { securityContext: ${IDS} }`;

let shop: Namespace;

beforeAll(async () => {
  shop = await Namespace.create(await startNodes(1), 'shop');
  await shop.apply(lenientKind('security.openshift.io/v1', 'SecurityContextConstraint'));
  await shop.installOperator('--set', 'replicas=1', '--set-json', `podSecurityContext=${IDS}`);
  await shop.apply(`
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: it }
spec:
  tls: { mode: Enforcing }
  auth: { enabled: true }
  nameServer: { replicas: 1, ${POD} }
  controller: { replicas: 1, ${POD} }
  brokerSets: [{ name: main, storage: { size: 1Gi }, ${POD} }]
  proxy: { replicas: 1, ${POD} }
  dashboard: { ${POD} }
---
apiVersion: gantrymq.io/v1alpha1
kind: Topic
metadata: { name: orders }
spec: { clusterRef: { name: it } }
`);
  await shop.converged('rmq', 'it');
  await shop.converged('rmqt', 'orders');
  await shop.until('rmq', 'it', ({ status }) => status?.dashboard?.ready === true);
});

afterAll(() => shop.nodes.close());

test.each(['operator', 'nameserver', 'controller', 'broker', 'proxy', 'dashboard'])(
  'the %s runs as that user',
  async (component) => {
    const pods = await shop.list('pods', `app.kubernetes.io/component=${component}`);
    const pod = pods.find(({ metadata }) => metadata.deletionTimestamp === undefined);
    expect(pod?.['status'].containerStatuses).toMatchObject([{ ready: true, restartCount: 0 }]);
    const command = ['node', '-p', '[process.getuid(), process.getgid()].join()'];
    expect(await shop.kubectl('exec', `${pod?.metadata.name}`, '--', ...command)).toBe(`${ID},0\n`);
  },
);

test('a broker writes to its volume, and opens it again in its next pod', async () => {
  const admin = (...words: readonly string[]) =>
    plugin(shop.nodes, ['admin', '-n', shop.name, 'it', ...words, '-t', 'orders']);
  const patiently = { timeout: SLOW_MS, interval: 2000 };
  await expect.poll(() => admin('send', '--body', 'paid'), patiently).toMatchObject({ code: 0 });
  await shop.kubectl('delete', 'pod', 'it-main-0-0');
  await expect
    .poll(() => admin('consume', '--from', 'first', '--count', '1', '--timeout', '10'), patiently)
    .toMatchObject({ output: expect.stringContaining('paid') });
});
