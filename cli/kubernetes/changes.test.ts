import { describe, expect, test } from 'vitest';
import { CommandError } from '../../runtime/command/mod.ts';
import { FakeKubectl } from '../../test/fakes/kubectl.ts';
import { printedBy } from '../../test/fakes/output.ts';
import {
  condition,
  everything,
  lease,
  live,
  main,
  orders,
  pod,
} from '../../test/kubernetes/fixtures/orders.ts';
import {
  type BrokerSetObject,
  drainProgress,
  type LiveCluster,
  restartProgress,
  type WorkProgress,
} from '../kubectl/mod.ts';
import { drain, restart, setPaused, waitUntilDone } from './changes.ts';
import { status } from './status.ts';

const CLUSTER = 'rocketmqcluster.gantrymq.io/orders';

test('pause and resume tell the cluster and each of its components', async () => {
  const kubectl = new FakeKubectl(everything());
  const all = `${CLUSTER} nameserver.gantrymq.io/orders brokerset.gantrymq.io/orders-main`;
  const { output } = await printedBy(() => setPaused(kubectl, 'orders', true));
  expect(output).toContain('orders is paused');
  await printedBy(() => setPaused(kubectl, 'orders', false));
  expect(kubectl.changes).toEqual([
    `annotate --overwrite ${all} gantrymq.io/paused=true`,
    `annotate --overwrite ${all} gantrymq.io/paused-`,
  ]);
});

test('a cluster that is not there is named with those that are', async () => {
  const kubectl = new FakeKubectl(everything());
  await expect(setPaused(kubectl, 'order', true)).rejects.toMatchObject({
    exit: 'NotFound',
    message: 'There is no RocketMQCluster "order". There is orders',
  });
  expect(kubectl.changes).toEqual([]);
});

test('status is JSON for programs, and says where to look when there is nothing', async () => {
  const json = await printedBy(() =>
    status(new FakeKubectl(everything()), undefined, { output: 'json' }),
  );
  expect(JSON.parse(json.output)).toMatchObject([
    { name: 'orders', serves: 'Yes', operator: { state: 'Runs' }, brokerGroups: [{}, {}] },
  ]);
  const nothing = await printedBy(() =>
    status(new FakeKubectl([]), undefined, { output: 'table' }),
  );
  expect(nothing.output).toContain('There is no RocketMQCluster in this namespace');
});

describe('restart', () => {
  const restarted = { 'gantrymq.io/restarted-at': 'now' };
  const cluster = { ...orders, metadata: { ...orders.metadata, annotations: restarted } };
  const set = { ...pod('orders-main-0', 'broker'), kind: 'StatefulSet', spec: { replicas: 2 } };
  const old = pod('orders-main-0-0', 'broker');
  const fresh = { ...old, metadata: { ...old.metadata, annotations: restarted } };

  test('gives the cluster a new value, and ends when every pod has it', async () => {
    const kubectl = new FakeKubectl(everything());
    const { output, errors } = await printedBy(() => restart(kubectl, 'orders', {}));
    expect(kubectl.changes).toEqual([
      expect.stringMatching(
        /^annotate --overwrite rocketmqcluster\S+ gantrymq.io\/restarted-at=20.+Z$/,
      ),
    ]);
    expect(output).toContain('one after another');
    expect(errors).toBe('');
  });

  const labels = { 'app.kubernetes.io/component': 'backup-check' };
  const checking = { ...fresh, metadata: { ...fresh.metadata, labels } };

  test.each([
    ['an old pod', [set, fresh, old], false],
    ['a missing pod', [set, fresh], false],
    ['a pod that is not ready', [set, fresh, { ...fresh, status: {} }], false],
    [
      'a pod that goes',
      [set, fresh, { ...fresh, metadata: { ...fresh.metadata, deletionTimestamp: 'now' } }],
      false,
    ],
    ['an old pod beside the check of a backup', [set, fresh, old, checking], false],
    ['none of them', [set, fresh, fresh], true],
  ])('is waited for while there is %s', (_what, workloads, isDone) => {
    expect(restartProgress({ ...live, cluster }, workloads).isDone).toBe(isDone);
  });

  test('waits for the proxies of the cluster, and for no others', () => {
    const proxy = { kind: 'Proxy', metadata: orders.metadata } as const;
    const isDoneWith = (instance: string): boolean => {
      const labels = {
        'app.kubernetes.io/component': 'proxy',
        'app.kubernetes.io/instance': instance,
      };
      const deployment = { ...set, kind: 'Deployment', metadata: { ...set.metadata, labels } };
      return restartProgress({ cluster, components: [proxy] }, [set, fresh, fresh, deployment])
        .isDone;
    };
    expect(['orders', 'edge'].map(isDoneWith)).toEqual([false, true]);
  });

  test('says what is under way, and is not over before', () => {
    const conditions = [condition('Reconciling', 'True', 'RollingUpdate', 'it waits')];
    const busy = { ...main, status: { ...main.status, conditions } };
    expect(restartProgress({ cluster, components: [busy] }, [set, fresh, fresh])).toEqual({
      isDone: false,
      text: '2 of 2 pods are restarted and ready\n  BrokerSet/orders-main: it waits',
    });
  });
});

/** The cluster with these groups in its spec, of which `there` exist. */
function scaled(written: number | undefined, there = 2): LiveCluster {
  const [group] = main.status?.groupStatus ?? [];
  const groupStatus = Array.from({ length: there }, (_, index) => {
    return { members: [], ...group, index, name: `orders-main-${index}` };
  });
  const set: BrokerSetObject = { ...main, status: { ...main.status, groupStatus } };
  const brokerSets = [{ name: 'main', ...(written !== undefined && { groups: written }) }];
  return { cluster: { ...orders, spec: { brokerSets } }, components: [set] };
}

function kubectlFor({ cluster, components }: LiveCluster): FakeKubectl {
  return new FakeKubectl([cluster, ...components, lease(new Date().toISOString())]);
}

const MAIN = { cluster: 'orders', set: 'main' };

describe('drain', () => {
  const kubectl = new FakeKubectl([]);

  test('lowers the number in the cluster, if nobody has changed it meanwhile', async () => {
    const asked = kubectlFor(scaled(2));
    const { output } = await printedBy(() => drain(asked, MAIN, { yes: true }));
    const patch = [
      { op: 'test', path: '/spec/brokerSets/0/name', value: 'main' },
      { op: 'test', path: '/spec/brokerSets/0/groups', value: 2 },
      { op: 'replace', path: '/spec/brokerSets/0/groups', value: 1 },
    ];
    expect(asked.changes).toEqual([
      `patch ${CLUSTER} --type=json --patch=${JSON.stringify(patch)}`,
    ]);
    expect(output).toContain('orders-main-1 is removed once consumers have read its messages');
    expect(output).toContain('`kubectl gantry drain orders main --cancel` gives it back');
    expect(output).toContain('Write 1 to brokerSets[main].groups');
  });

  test('scales the set where the cluster leaves the number to others', async () => {
    const asked = kubectlFor(scaled(undefined));
    await printedBy(() => drain(asked, MAIN, { yes: true }));
    expect(asked.changes).toEqual([
      'scale brokerset.gantrymq.io/orders-main --current-replicas=2 --replicas=1',
    ]);
  });

  test('removes no second group while one is being removed, and gives it back', async () => {
    const asked = kubectlFor(scaled(1));
    const { output } = await printedBy(() => drain(asked, MAIN, { yes: true }));
    expect(output).toContain('orders-main-1 is being removed already');
    expect(asked.changes).toEqual([]);
    await printedBy(() => drain(asked, MAIN, { cancel: true }));
    expect(asked.changes[0]).toContain('"path":"/spec/brokerSets/0/groups","value":2}]');
  });

  test.each([
    ['the last broker group', 'Refused', () => drain(kubectl, MAIN, { yes: true }), scaled(1, 1)],
    [
      'no broker set "mian": it has main',
      'NotFound',
      () => drain(kubectl, { ...MAIN, set: 'mian' }, { yes: true }),
      scaled(2),
    ],
    [
      'No group of orders-main is being removed',
      'NotFound',
      () => drain(kubectl, MAIN, { cancel: true }),
      scaled(2),
    ],
  ])('changes nothing: %s', async (message, exit, act, { cluster, components }) => {
    kubectl.objects = [cluster, ...components];
    await expect(act()).rejects.toMatchObject({ exit, message: expect.stringContaining(message) });
    expect(kubectl.changes).toEqual([]);
  });

  test('a group that serves its history counts as removed, and can be given back', async () => {
    const going = scaled(1);
    const [set] = going.components as [BrokerSetObject];
    const history = { step: 'History', since: 'then', expiresAt: 'May', blockers: [] };
    const groupStatus = (set.status?.groupStatus ?? []).map((group) =>
      group.index === 1 ? { ...group, drain: history } : group,
    );
    const live = { ...going, components: [{ ...set, status: { ...set.status, groupStatus } }] };
    expect(drainProgress(live, 'main', '')).toEqual({
      isDone: true,
      text: 'The group is removed\norders-main-1 serves its history until May',
    });
    const asked = kubectlFor(live);
    await printedBy(() => drain(asked, MAIN, { cancel: true }));
    expect(asked.changes[0]).toContain('"path":"/spec/brokerSets/0/groups","value":2}]');
  });

  test('shows the messages that are left, and ends when the group is gone', () => {
    const going = scaled(1);
    const [set] = going.components as [BrokerSetObject];
    const blockers = ['48 messages of "orders": group readers has not read them'];
    const leaving = { step: 'Emptying', since: '2026-01-01T00:00:00Z', blockers };
    const [first, second] = set.status?.groupStatus ?? [];
    if (first === undefined || second === undefined) throw new Error('There are two groups');
    const groupStatus = [first, { ...second, drain: leaving }];
    const busy = { ...going, components: [{ ...set, status: { ...set.status, groupStatus } }] };
    expect(drainProgress(busy, 'main', '')).toEqual({
      isDone: false,
      text: `orders-main-1: it takes no new messages, and consumers read the rest\n  ${blockers[0]}`,
    });
    expect(drainProgress(scaled(1, 1), 'main', '').isDone).toBe(true);
    const conditions = [condition('DrainBlocked', 'True', 'Forbidden', 'drain.policy is Forbid')];
    const forbidden = { ...set, status: { ...set.status, conditions } };
    expect(() => drainProgress({ ...going, components: [forbidden] }, 'main', 'x')).toThrow(
      'It cannot be drained: drain.policy is Forbid. `x` gives the group back',
    );
  });
});

/** Looks that find these, one after another. */
function looks(...found: readonly (WorkProgress | Error)[]): () => Promise<WorkProgress> {
  const left = [...found];
  return () => {
    const next = (left.length > 1 ? left.shift() : left[0]) ?? new Error('Nothing is left');
    return next instanceof Error ? Promise.reject(next) : Promise.resolve(next);
  };
}

const busy: WorkProgress = { isDone: false, text: '1 of 2' };
const done: WorkProgress = { isDone: true, text: '2 of 2' };

test('news are printed once, until it is done', async () => {
  const { errors } = await printedBy(() => waitUntilDone(looks(busy, busy, done), {}, 0));
  expect(errors).toBe('1 of 2\n2 of 2\n');
});

test('an API server that is away for a moment does not end the wait; any other error does', async () => {
  const away = new CommandError('Unreachable', 'no answer');
  const { errors } = await printedBy(() => waitUntilDone(looks(busy, away, done), {}, 0));
  expect(errors).toBe('1 of 2\nno answer\nTrying again\n2 of 2\n');
  const gone = new CommandError('NotFound', 'gone');
  await printedBy(() => expect(waitUntilDone(looks(busy, gone), {}, 0)).rejects.toBe(gone));
});

test('a time that is over ends the wait with an exit code of its own', async () => {
  await printedBy(() =>
    expect(waitUntilDone(looks(busy), { timeout: 1 }, 1)).rejects.toMatchObject({
      exit: 'NotReady',
    }),
  );
});
