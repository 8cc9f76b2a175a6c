/**
 * The operator and a replicated cluster of the last release get this version, and go back, under the
 * load of Java clients.
 */
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { DirectAdmin } from '../../../client/mod.ts';
import { ownVersion } from '../../../runtime/command/mod.ts';
import { sharedLibraries } from '../../../tools/image/shared-libraries.ts';
import { checkOutEarlierRelease } from '../../processes/earlier-release.ts';
import { Scratch } from '../../processes/scratch.ts';
import { CLUSTER, run } from '../api-server.ts';
import { stepsOf } from '../manual.ts';
import type { Application } from './applications.ts';
import { ClosedShop, TOPIC } from './closed-shop.ts';
import { Namespace, OPERATOR_CHART, SLOW_MS } from './namespace.ts';
import { StatusLog } from './status-log.ts';

/** With a stored password, a master of this version refuses replicas that do not sign. */
const INITIAL_USER = `config: { initAuthenticationUser: '{"username":"first","password":"of the first"}' }`;

const MANIFEST = `
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: it }
spec:
  brokerSets:
    - name: main
      replicas: 3
      storage: { size: 1Gi }
      update: { settle: 3s }
      # The volumes share the disk of this machine, which must not hold the upgrade.
      diskWatermarks: { forceCleanAt: 99, rejectAt: 100 }
      ${INITIAL_USER}
`;

const PREVIOUS = '0.3.0';

let shop: ClosedShop;
let scratch: Scratch;
let application: Application;

const isCLibrary = (path: string): boolean => path.endsWith('/libc.so.6');

/** Returns the checkout. */
async function loadImage(): Promise<string> {
  const earlier = checkOutEarlierRelease(scratch.path);
  // That release leaves each library in its folder, and the image's loader searches only this one.
  const [library = ''] = sharedLibraries(process.execPath, []).keys().filter(isCLibrary);
  const libraries = `LD_LIBRARY_PATH=${dirname(library)}`;
  await run('env', [libraries, 'npm', '--prefix', earlier, 'run', 'image']);
  await run(CLUSTER, ['load-image', '--name', shop.nodes.name, join(earlier, 'dist/image.tar')]);
  return earlier;
}

beforeAll(async () => {
  scratch = new Scratch();
  shop = await ClosedShop.start(3);
  const earlier = await loadImage();
  await Namespace.create(shop.nodes, shop.name);
  await shop.helm('install', 'gantry-operator', join(earlier, 'charts/gantry-operator'), '--wait');
  await shop.apply(`${MANIFEST}---\n${TOPIC}`);
  await shop.whole();
  await shop.admin('it', 'user', 'create', 'stored');
  await shop.converged('rmqt', 'ledger');
  const nameServers = shop.nameServer('it');
  application = await shop.applications.start({ name: 'orders', place: 'inside', nameServers });
});

afterAll(async () => {
  await shop[Symbol.asyncDispose]();
  scratch[Symbol.dispose]();
});

/** Returns the statuses that asked for a person. */
async function change(what: string, step: () => Promise<unknown>) {
  await using log = new StatusLog(shop);
  await shop.applications.during(what, async () => {
    await step();
    await shop.whole();
    await application.works();
  });
  return log.alarms;
}

async function reach(version: string): Promise<void> {
  const versionOf = async () => (await shop.require('rmq', 'it'))['status'].version;
  await expect.poll(versionOf, { timeout: 2 * SLOW_MS, interval: 1000 }).toBe(version);
}

async function countPodStarts(): Promise<number> {
  const events = await shop.list('events.events.k8s.io');
  return events.filter(
    (one) => one['reason'] === 'Scheduled' && one['regarding'].name.startsWith('it-'),
  ).length;
}

/** What a name server answers to a client that acts as a broker, without a signature. */
async function unregisterAsStranger(): Promise<string> {
  const { podIP } = (await shop.require('pod', 'it-nameserver-0'))['status'];
  const limits = { connectTimeoutMs: 10_000, callTimeoutMs: 10_000, connectionsMax: 1 };
  await using admin = DirectAdmin.start(limits);
  const broker = { brokerName: 'none', brokerAddr: 'none:1', clusterName: 'it', brokerId: 0 };
  return await admin
    .at(await shop.nodes.forward(`${podIP}:9876`))
    .send('UNREGISTER_BROKER', 'unregister', broker)
    .then(() => 'served', String);
}

/** The components in the order in which their present pods were created. */
async function order(): Promise<string[]> {
  const pods = await shop.list('pods', 'gantrymq.io/cluster=it');
  return pods
    .map(({ metadata }) => metadata as { creationTimestamp?: string; name: string })
    .toSorted((one, other) =>
      `${one.creationTimestamp}`.localeCompare(`${other.creationTimestamp}`),
    )
    .map(({ name }) => name.split('-')[1] ?? '');
}

test('an upgrade replaces the components in order, closes their ports, and asks for nobody', async () => {
  expect(await unregisterAsStranger()).toBe('served');
  const starts = await countPodStarts();
  const alarms = await change('upgrade', async () => {
    await shop.helm('upgrade', 'gantry-operator', OPERATOR_CHART, '--wait');
    await reach(ownVersion());
    await shop.condition('rmq', 'it', { type: 'ServerPortsClosed', status: 'True' });
  });
  expect(alarms).toEqual([]);
  expect(await unregisterAsStranger()).toContain('not signed');
  expect((await countPodStarts()) - starts, 'one restart for each pod').toBe(8);
  // Otherwise brokers that once had users would not start.
  expect((await shop.require('rmqbs', 'it-main'))['spec'].auth.enabled).toBe(false);
  expect((await order()).join(' ')).toBe(
    'nameserver nameserver controller controller controller main main main',
  );
  expect(shop.applications.refused).toEqual([]);
});

test('the servers go back first, by the steps of the manual', async () => {
  const steps = stepsOf('upgrading', 'Roll back').replaceAll('--namespace mq ', '');
  const alarms = await change('rollback of the servers', async () => {
    await shop.runSteps(steps.replaceAll('orders', 'it'));
  });
  expect(alarms).toEqual([]);
  await reach(PREVIOUS);
  expect(shop.applications.refused).toEqual([]);
});

test('then the operator goes back, and takes their identity away', async () => {
  const alarms = await change('rollback of the operator', async () => {
    await shop.helm('rollback', 'gantry-operator', '--wait');
    await shop.patch('rmq', 'it', { spec: { version: null } });
    await reach(PREVIOUS);
    const volumes = async () => (await shop.list('pods')).map(({ spec }) => spec.volumes);
    const mounted = async () => JSON.stringify(await volumes());
    await expect
      .poll(mounted, { timeout: 2 * SLOW_MS, interval: 1000 })
      .not.toContain('server-user');
  });
  expect(alarms).toEqual([]);
});

test('a new consumer gets every acknowledged message', async () => {
  await application.end();
  const life = { name: 'reader', nameServers: shop.nameServer('it'), onlyReads: true };
  const reader = await shop.applications.start({ ...life, place: 'inside' });
  await reader.end();
  expect(shop.applications.history.all('acknowledged').length).toBeGreaterThan(1000);
});
