/** A group of three brokers in trouble: what Kubernetes allows, and what a person is told. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Admin } from '../../../client/mod.ts';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import { brokerNames, brokerReplicas } from '../../../protocol/bodies/mod.ts';
import { controllerRequests } from '../../../protocol/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

const SET = 'it-main';
const BROKERS = ['it-main-0-0', 'it-main-0-1', 'it-main-0-2'];
const SPEC = {
  name: 'main',
  groups: 1,
  replicas: 3,
  // A suspension must keep the claims all the same.
  storage: { size: '1Gi', retention: { whenScaled: 'Delete' } },
  update: { settle: '1s' },
  probes: { readiness: { failureThreshold: 100 }, liveness: { failureThreshold: 100 } },
};

let world: World;

beforeAll(async () => {
  world = await World.start();
  const spec = {
    auth: { enabled: false },
    nameServer: { replicas: 1 },
    controller: { replicas: 1 },
    brokerSets: [SPEC],
  };
  const head = { apiVersion: 'gantrymq.io/v1alpha1', kind: 'RocketMQCluster' };
  await world.server.apply(JSON.stringify({ ...head, metadata: { name: 'it' }, spec }));
  await whole();
});

afterAll(() => world[Symbol.asyncDispose]());

/** Waits for the condition, and returns its message. */
async function said(of: 'set' | 'cluster', type: string, reason: string): Promise<string> {
  const [plural, name] =
    of === 'set' ? (['brokersets', SET] as const) : (['rocketmqclusters', 'it'] as const);
  await world.awaitCondition(plural, name, { type, reason });
  const { conditions } = (await world.require(plural, name))['status'];
  return (
    (conditions as { type: string; message: string }[]).find((one) => one.type === type)?.message ??
    ''
  );
}

async function whole(): Promise<void> {
  await said('cluster', 'Ready', 'AllReady');
  await said('set', 'ReplicationHealthy', 'AllInSync');
}

async function change(spec: object): Promise<void> {
  await world.patch('rocketmqclusters', 'it', { spec: { brokerSets: [{ ...SPEC, ...spec }] } });
}

async function pods(): Promise<{ master: string; replicas: string[] }> {
  const [{ master, members }] = (await world.require('brokersets', SET))['status'].groupStatus;
  const names = (members as { pod: string }[]).map(({ pod }) => pod);
  return { master: master.pod, replicas: names.filter((pod) => pod !== master.pod) };
}

function mayEvict(name: string): Promise<boolean> {
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
  return world.api
    .create(`/api/v1/namespaces/default/pods/${name}/eviction?dryRun=All`, eviction)
    .then(
      () => true,
      (error: Error) => !error.message.includes('disruption budget') && Promise.reject(error),
    );
}

/** Runs the command in a message of the status. */
async function obey(message: string): Promise<void> {
  const [, command = ''] = /`kubectl ([^`]+)`/.exec(message) ?? [];
  await world.server.kubectl(command.split(' '));
}

async function suspend(): Promise<void> {
  await change({ suspend: true });
  await until(
    async () => (await world.list('pods')).length === 2,
    () => 'brokers still run',
  );
}

/** A broker that stopped before the others may have left the SyncStateSet, and is not complete. */
async function findCompleteBroker(): Promise<string | undefined> {
  await using client = new RemotingClient(nodeRuntime(), { callTimeoutMs: 30_000 });
  const { body } = await client.request(
    `${world.nodes[0]?.address('it-controller-0')}:9878`,
    controllerRequests.CONTROLLER_GET_SYNC_STATE_DATA,
    { header: {}, body: brokerNames.encode(['it-main-0']) },
  );
  const group = brokerReplicas.decode(body).replicasInfoTable.get('it-main-0');
  return BROKERS.find((pod) => group?.inSyncReplicas[0]?.brokerAddress.startsWith(`${pod}.`));
}

async function resumeWithEmptyVolumes(empty: readonly string[]): Promise<void> {
  await world.server.kubectl(['delete', 'pvc', ...empty.map((pod) => `data-${pod}`)]);
  await change({});
}

const events = (): Promise<string> => world.server.kubectl(['get', 'events']);

test('a cluster on one node runs, and says what the loss of that node would cost', async () => {
  // The status may still be from before the last pod became ready.
  await expect
    .poll(() => said('cluster', 'Redundant', 'AtRisk'))
    .toContain('BrokerSet/it-main: losing node node1 would stop it-main-0: all 3 pods run there');
});

test('while a ready replica does not copy, only that one may be evicted', async () => {
  const { master, replicas } = await pods();
  const [frozen = '', other = ''] = replicas;
  await expect.poll(() => mayEvict(other)).toBe(true);
  const pid = world.nodes[0]?.pid(frozen) ?? Number.NaN;
  process.kill(pid, 'SIGSTOP');
  try {
    // On a busy machine, another broker may be late for a moment.
    await expect
      .poll(() => said('set', 'EvictionBlocked', 'TooFewLeft'), { timeout: 60_000 })
      .toBe(
        `no broker of it-main-0 may be evicted: 2 must stay in sync, and it waits for ${frozen}`,
      );
    const evictable = () => Promise.all([master, other, frozen].map(mayEvict));
    await expect.poll(evictable).toEqual([false, false, true]);
    expect((await world.require('brokersets', SET))['status'].readyReplicas).toBe(3);
    expect(await said('cluster', 'Ready', 'Degraded')).toContain('in sync are it-main-0: 2 of 3');
  } finally {
    process.kill(pid, 'SIGCONT');
  }
  await whole();
  await expect.poll(() => mayEvict(other)).toBe(true);
});

test('kubectl scale is undone with an event that names the field', async () => {
  const paused = (value: string | null) => ({
    metadata: { annotations: { 'gantrymq.io/paused': value } },
  });
  await world.patch('brokersets', SET, paused('true'));
  await world.server.kubectl(['scale', 'brokerset', SET, '--replicas=2']);
  await expect
    .poll(events)
    .toContain('was scaled to 2, and has 1 groups again: spec.brokerSets[0].groups says so');
  await world.patch('brokersets', SET, paused(null));
  await whole();
});

test('two brokers return empty: the third is elected, with its messages', async () => {
  const options = { nameServers: world.nameServer('it'), host: '127.0.0.1' };
  await using admin = Admin.start(nodeRuntime(), options);
  await admin.putTopic({ topic: 'orders', cluster: 'it' });
  const { nameServers } = options;
  await world.gantry(['admin', 'send', '-t', 'orders', '--body', 'kept', '-n', nameServers]);
  await suspend();
  const complete = await findCompleteBroker();
  expect(complete).toBeDefined();
  await resumeWithEmptyVolumes(BROKERS.filter((pod) => pod !== complete));
  await whole();
  const consume = ['admin', 'consume', '-t', 'orders', '--from', 'first', '--count', '1'];
  expect(await world.gantry([...consume, '-n', nameServers])).toContain('kept');
});

test('all return empty: a person is told what is lost, and the command gives the group a master', async () => {
  await suspend();
  await resumeWithEmptyVolumes(BROKERS);
  const told = await said('set', 'Stalled', 'UncleanElectionNeeded');
  expect(told).toMatch(/becomes the master, and [1-9]\d* confirmed bytes of the log are lost/);
  expect(told).toContain('set uncleanElection to Manual');
  expect(await said('cluster', 'NeedsAction', 'ComponentProblem')).toContain('has had no master');
  await change({ uncleanElection: 'Manual' });
  await obey(told);
  await whole();
  await expect.poll(events).toContain('UncleanElection');
});

test('a supervised update begins with the command that the status shows', async () => {
  const uids = async () => (await world.list('pods')).map(({ metadata }) => metadata.uid);
  const before = await uids();
  await change({
    update: { settle: '1s', supervised: true },
    pod: { annotations: { new: 'yes' } },
  });
  const told = await said('set', 'Paused', 'AwaitsApproval');
  expect(await uids()).toEqual(before);
  await obey(told);
  await expect.poll(uids).not.toEqual(before);
});
