/** A set with `election: DLedger`: three brokers without controllers, in the hands of the operator. */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Admin } from '../../../client/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';

const MANIFEST = readFileSync(new URL('../../../examples/dledger.yaml', import.meta.url), 'utf8');
const [CLUSTER, SET, TOPIC] = ['dledger', 'dledger-main', 'orders'];
const SPEC = {
  name: 'main',
  replicas: 3,
  election: 'DLedger',
  update: { settle: '1s' },
};

interface Group {
  readonly master?: { readonly pod: string };
  readonly inSync?: number;
  readonly members: readonly { readonly pod: string; readonly uid?: string }[];
}

let world: World;

beforeAll(async () => {
  world = await World.start();
  await world.server.apply(MANIFEST);
  await whole();
  const options = { nameServers: world.nameServer(CLUSTER), host: '127.0.0.1' };
  await using admin = Admin.start(nodeRuntime(), options);
  await admin.putTopic({ topic: TOPIC, cluster: CLUSTER });
});

afterAll(() => world[Symbol.asyncDispose]());

async function whole(): Promise<void> {
  await world.awaitCondition('rocketmqclusters', CLUSTER, { type: 'Ready', reason: 'AllReady' });
  await world.awaitCondition('brokersets', SET, {
    type: 'ReplicationHealthy',
    reason: 'AllInSync',
  });
}

async function group(): Promise<Group> {
  return (await world.require('brokersets', SET))['status'].groupStatus[0];
}

function change(spec: object): Promise<unknown> {
  return world.patch('rocketmqclusters', CLUSTER, { spec: { brokerSets: [{ ...SPEC, ...spec }] } });
}

async function events(): Promise<string> {
  const ofSet = '--field-selector=involvedObject.kind=BrokerSet';
  return await world.server.kubectl(['get', 'events', ofSet]);
}

/** Waits until the status shows all in sync, and none of these pods any more. */
function replaced(former: Group['members']): Promise<void> {
  let last: Group | undefined;
  const isNew = ({ uid }: Group['members'][number]): boolean =>
    uid !== undefined && !former.some((one) => one.uid === uid);
  return until(
    async () => {
      last = await group();
      const successors = last.members.filter(({ pod }) => former.some((one) => one.pod === pod));
      return last.inSync === 3 && successors.filter(isNew).length === former.length;
    },
    () => JSON.stringify(last),
  );
}

test('the cluster has no controllers, and its brokers cannot become more or get some', async () => {
  expect(await world.list('controllers')).toEqual([]);
  await expect(change({ replicas: 5 })).rejects.toThrow('cannot change with `election: DLedger`');
  await expect(change({ election: 'Controllers' })).rejects.toThrow('`election` was changed');
});

test('no message is lost when all pods are replaced, and then the volume of the master', async () => {
  const nameServers = world.nameServer(CLUSTER);
  await using traffic = await world.traffic(TOPIC, { nameServers, pauseMs: 20 });
  const before = await group();
  await change({ pod: { annotations: { new: 'yes' } } });
  await expect.poll(events, { timeout: 90_000, interval: 1000 }).toContain('RollFinished');
  const uids = (await world.list('pods')).map(({ metadata }) => metadata.uid);
  for (const { uid } of before.members) expect(uids).not.toContain(uid);
  await replaced(before.members);
  await whole();
  expect(await events()).toContain('MasterChanged');

  const { master, members } = await group();
  const lost = members.filter(({ pod }) => pod === (master ?? members[0])?.pod);
  await world.server.kubectl(['delete', 'pvc', `data-${lost[0]?.pod}`, '--wait=false']);
  await world.server.kubectl(['delete', 'pod', `${lost[0]?.pod}`, '--grace-period=0', '--force']);
  await replaced(lost);
  const outcome = await traffic.finish();
  expect(outcome.violations).toEqual([]);
  expect(outcome.acknowledged).toBeGreaterThan(20);
});
