/** A cluster without users that 0.3.0 has stored meets this operator. */
import { beforeEach, expect, test } from 'vitest';
import type { ClusterStatus } from '../../../manifest/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import type { ClusterAccess } from '../../admin/mod.ts';
import { KubeError, type KubeObject, resources, timeText } from '../../kube/mod.ts';
import { findSecret } from '../../security/secret.ts';
import type { LiveComponent } from '../components.ts';
import { clusterReconciler } from '../reconciler.ts';

const COMPONENTS = [
  resources.nameServers,
  resources.controllers,
  resources.brokerSets,
  resources.proxies,
];
const HEAD = { apiVersion: 'gantrymq.io/v1alpha1' };
const MAIN = { name: 'main', replicas: 3 };
const CLOSED = ['1.0.0 refuses', '1.0.0 refuses', '1.0.0 refuses', '1.0.0 open'];
const TOLERANT = ['1.0.0 logs', '1.0.0 logs', '1.0.0 logs', '1.0.0 open'];
const reconciler = clusterReconciler({ pauseMs: 0, isSupervised: false, window: '' });

let world: KubeContext;
/** The broker groups that the name server lists; undefined: it does not answer. */
let routed: string[] | undefined;

beforeEach(() => {
  routed = ['orders-main-0'];
  const access: Partial<ClusterAccess> = {
    as: () => access as ClusterAccess,
    routedBrokers: async () =>
      routed?.map((brokerName) => ({ brokerName, clusterName: 'orders', addresses: new Map() })),
  };
  world = new KubeContext(access);
});

const settle = () => world.settle(reconciler as never, 'orders');
const components = () =>
  COMPONENTS.flatMap((one) => world.context.caches.of<LiveComponent>(one).all()).filter(
    ({ metadata }) => metadata.ownerReferences !== undefined,
  );
const states = () =>
  components().map(({ spec: { version, auth } }) => {
    const [strict, lenient] = auth?.serversSignIn ? ['refuses', 'logs'] : ['open', 'logs in vain'];
    return `${version} ${auth?.logOnly ? lenient : strict}`;
  });
const ports = () =>
  world
    .find<KubeObject & { status: ClusterStatus }>(resources.rocketMQClusters, 'orders')
    ?.status.conditions?.find(({ type }) => type === 'ServerPortsClosed');

function put(fields: object): Promise<void> {
  const spec = { brokerSets: [MAIN], proxy: {}, ...fields };
  world.put({ ...HEAD, kind: 'RocketMQCluster', metadata: { name: 'orders' }, spec });
  return settle();
}

/** Every component reports that it is ready with its newest spec. */
async function report(rounds = 1): Promise<void> {
  const conditions = [{ type: 'Ready', status: 'True', reason: 'AllReady', message: '' }];
  for (let round = 0; round < rounds; round++) {
    for (const one of components()) {
      const { version } = one.spec;
      const status = { observedGeneration: one.metadata.generation, version, conditions };
      world.put({ ...one, status });
    }
    await settle();
  }
}

function startNameServer(agoMs: number): void {
  const labels = {
    'app.kubernetes.io/instance': 'orders',
    'app.kubernetes.io/component': 'nameserver',
  };
  const lastTransitionTime = timeText(world.nowMs - agoMs);
  const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime }];
  const metadata = { name: 'orders-nameserver-0', labels };
  world.put({ apiVersion: 'v1', kind: 'Pod', metadata, status: { podIP: '10.0.0.1', conditions } });
}

async function store(): Promise<void> {
  const cluster = { ...HEAD, kind: 'RocketMQCluster', metadata: { name: 'orders' } };
  const spec = { version: '0.3.0', brokerSets: [MAIN], proxy: {} };
  const { uid } = world.put({ ...cluster, spec }).metadata;
  const ownerReferences = [{ ...HEAD, kind: cluster.kind, name: 'orders', uid, controller: true }];
  for (const { kind } of COMPONENTS) {
    const name = kind === 'BrokerSet' ? 'orders-main' : 'orders';
    world.put({ ...HEAD, kind, metadata: { name, ownerReferences }, spec: { version: '0.3.0' } });
  }
  startNameServer(3_600_000);
  await report(2);
}

async function upgrade(fields: object = {}): Promise<void> {
  await store();
  await put(fields);
  await report(8);
}

test('each server gets its identity with its version, and refuses strangers once all have it', async () => {
  await store();
  const seen = [states()];
  const reasons = [ports()?.reason];
  await put({});
  for (let round = 0; round < 5; round++) {
    seen.push(states());
    reasons.push(ports()?.reason);
    await report();
  }
  expect(seen).toEqual([
    ['0.3.0 open', '0.3.0 open', '0.3.0 open', '0.3.0 open'],
    ['1.0.0 logs', '0.3.0 open', '0.3.0 open', '0.3.0 open'],
    ['1.0.0 logs', '1.0.0 logs', '0.3.0 open', '0.3.0 open'],
    ['1.0.0 logs', '1.0.0 logs', '1.0.0 logs', '0.3.0 open'],
    CLOSED,
    CLOSED,
  ]);
  expect(reasons.join(' ')).toBe('OlderVersion OlderVersion OlderVersion Closing Closing Closed');
  expect(JSON.stringify(components())).not.toMatch(/autoCreate|"enabled"/);
});

test.each([{ version: '0.3.0' }, { image: 'r:5000/gantry:0.3.0' }])(
  'brokers with %j stay as they are and are served, and so is a set that joins them',
  async (pin) => {
    await upgrade({ brokerSets: [{ ...MAIN, ...pin }] });
    await put({ brokerSets: [MAIN, { name: 'more' }].map((set) => ({ ...set, ...pin })) });
    await report(3);
    expect(states().map((state) => state.split(' ')[1])).toEqual([
      'logs',
      'logs',
      'open',
      'open',
      'open',
    ]);
    expect(ports()).toMatchObject({ status: 'False', reason: 'OlderVersion' });
    expect(ports()?.message).toMatch(/: BrokerSet\/orders-main, BrokerSet\/orders-more$/);
  },
);

test('a leaving set of 0.3.0 is not restarted, and keeps the ports open until it is gone', async () => {
  await store();
  const main = components()[2] as LiveComponent;
  const metadata = { ...main.metadata, name: 'orders-old', uid: 'old', finalizers: ['drain'] };
  world.put({ ...main, metadata });
  world.delete(resources.brokerSets, 'orders-old');
  await put({});
  await report(8);
  expect(states()).toEqual(TOLERANT.toSpliced(3, 0, '0.3.0 open'));
  await world.context.client.patch(resources.brokerSets, metadata, {
    metadata: { finalizers: [] },
  });
  await report(2);
  expect(states()).toEqual(CLOSED);
});

test("RocketMQ's brokers keep the ports open until they have left, and open no closed port", async () => {
  routed = ['broker-a', 'orders-main-0'];
  await upgrade();
  expect(states()).toEqual(TOLERANT);
  expect(ports()).toMatchObject({ status: 'False', reason: 'OtherBrokers' });
  expect(ports()?.message).toMatch(/: broker-a$/);
  routed = ['orders-main-0'];
  await report(2);
  routed = ['broker-a', 'orders-main-0'];
  await report(2);
  expect([states(), ports()?.status]).toEqual([CLOSED, 'True']);
});

test('only name servers that have run for over a minute, and answer, show that no guest is left', async () => {
  await store();
  startNameServer(0);
  await put({});
  world.nowMs += 60_000;
  await report(8);
  expect([states(), ports()?.reason]).toEqual([TOLERANT, 'Closing']);
  world.nowMs += 10_000;
  routed = undefined;
  await report(2);
  expect(states()).toEqual(TOLERANT);
  routed = [];
  await report(2);
  expect(states()).toEqual(CLOSED);
});

test.each(['nameServers', 'controllers'])(
  "a separate set that uses the cluster's %s keeps the ports open until it signs",
  async (servers) => {
    const set = { ...HEAD, kind: 'BrokerSet', metadata: { name: 'extra' } };
    const spec = { [servers]: { ref: { name: 'orders' } } };
    world.put({ ...set, spec });
    await upgrade();
    expect(states()).toEqual(TOLERANT);
    expect(ports()?.message).toMatch(/: BrokerSet\/extra$/);
    const auth = { serversSignIn: true, serverSecretName: 'orders-server-user' };
    world.put({ ...set, spec: { ...spec, auth } });
    routed = ['extra-0', 'orders-main-0'];
    await report(2);
    expect(states()).toEqual(CLOSED);
  },
);

test('servers that go back to 0.3.0 keep signing, so that no master refuses its replicas', async () => {
  await upgrade();
  await put({ version: '0.3.0' });
  await report(6);
  expect(states()).toEqual(CLOSED.map((state) => state.replace('1.0.0', '0.3.0')));
  expect(ports()).toMatchObject({ status: 'False', reason: 'OlderVersion' });
});

test('no pod is given a Secret that the operator may not write', async () => {
  const error = new KubeError('no', { status: 403, reason: 'Forbidden' });
  world.refusal = { plural: 'secrets', error };
  await upgrade();
  expect(states()).toEqual(['1.0.0 open', '1.0.0 open', '1.0.0 open', '1.0.0 open']);
});

test('passwords that were plain stay readable for 0.3.0', async () => {
  await upgrade();
  world.nowMs += 3_600_000;
  await report(2);
  const secret = await findSecret(world.context, { namespace: 'shop', name: 'orders-server-user' });
  expect(secret?.data['passwordKeys']).toMatch(/^none /);
});

test.each([
  [{ auth: { enabled: false, logOnly: true } }, 'False', 'ByChoice'],
  [{ brokerSets: [{ ...MAIN, config: { replicationPortOpen: 'true' } }] }, 'False', 'ByChoice'],
  [{ nameServer: { auth: { enabled: true, serverSecretName: 'mine' } } }, 'Unknown', 'OwnUsers'],
  [{ auth: { enabled: true } }, 'True', 'Closed'],
])('with %j, the status is %s and says %s', async (fields, status, reason) => {
  await upgrade(fields);
  expect(ports()).toMatchObject({ status, reason });
});
