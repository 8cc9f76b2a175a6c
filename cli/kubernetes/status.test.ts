import { expect, test } from 'vitest';
import { condition, live, main, orders } from '../../test/kubernetes/fixtures/orders.ts';
import { clusterView, type LiveCluster, type OperatorLiveness } from '../kubectl/mod.ts';
import { clusterText } from './status.ts';

const runs: OperatorLiveness = { state: 'Runs', lease: 'mq/gantry-operator' };
const NOW = Date.parse('2026-01-01T12:00:00Z');

const shown = (cluster: LiveCluster, operator: OperatorLiveness = runs): string =>
  clusterText(clusterView(cluster, operator), NOW);

test('a cluster that is well takes a line and two tables', () => {
  expect(shown(live)).toBe(`mq/orders serves: 2 of 2 broker groups take messages, version 0.3.0

COMPONENT              PHASE  READY PODS  VERSION
NameServer/orders      Ready  1 of 1      0.3.0
BrokerSet/orders-main  Ready  6 of 6      0.3.0

BROKER GROUP   PHASE  MASTER           IN SYNC
orders-main-0  Ready  orders-main-0-1  3 of 3
orders-main-1  Ready  orders-main-1-1  3 of 3`);
});

test.each([
  [{ phase: 'Degraded', readyReplicas: 0 }, 'Partly'],
  [{ phase: 'Degraded', readyReplicas: 1 }, 'Yes'],
  [{ phase: 'Ready', readyReplicas: 0 }, 'Yes'],
] as const)('whether a cluster with the proxies %j serves: %s', (status, serves) => {
  const proxy = { kind: 'Proxy', metadata: orders.metadata, status } as const;
  expect(clusterView({ ...live, components: [...live.components, proxy] }, runs).serves).toBe(
    serves,
  );
});

test('what needs a person comes first and whole, then what is under way and what holds it', () => {
  const [nameServer] = live.components;
  const problem = 'BrokerSet/orders-main: claim data-orders-main-0-0 is lost\nand a second line';
  const [first, second] = main.status?.groupStatus ?? [];
  const troubled: LiveCluster = {
    cluster: {
      ...orders,
      status: {
        ...orders.status,
        phase: 'Degraded',
        conditions: [
          condition('Ready', 'False', 'ComponentsNotReady', `${problem}\nNameServer/orders: down`),
          condition('NeedsAction', 'True', 'ComponentProblem', problem),
          condition('UpgradePending', 'True', 'WaitsForTurn', 'mq/first gets 0.2.0 first'),
        ],
      },
    },
    components: [
      ...(nameServer === undefined ? [] : [nameServer]),
      {
        ...main,
        status: {
          ...main.status,
          readyGroups: 1,
          gates: ['ReplicasInSync'],
          conditions: [
            condition('Reconciling', 'True', 'RollingUpdate', 'orders-main-0-0 is next'),
          ],
          groupStatus: [
            ...(first === undefined ? [] : [first]),
            { index: 1, name: second?.name ?? '', inSync: 0, members: [] },
          ],
        },
      },
    ],
  };
  expect(
    shown(troubled),
  ).toContain(`mq/orders SERVES ONLY PARTLY (Degraded): 1 of 2 broker groups take messages, version 0.3.0

Needs a person:
  BrokerSet/orders-main: claim data-orders-main-0-0 is lost
  and a second line

Not ready:
  NameServer/orders: down

Upgrade waits:
  mq/first gets 0.2.0 first

Under way:
  BrokerSet/orders-main: orders-main-0-0 is next
    waits for ReplicasInSync: For brokers: all others of the group are in sync.`);
  expect(shown(troubled)).toMatch(/^orders-main-1 {2}- {6}NONE {13}0 of 3$/m);
});

test('brokers that do not answer the operator are not said to be down', () => {
  const conditions = [condition('Ready', 'Unknown', 'NoAnswer', 'no answer')];
  const members = [{ pod: 'orders-main-0-0', ready: true, role: 'Unknown' as const }];
  const groupStatus = [{ index: 0, name: 'orders-main-0', members }];
  const text = shown({
    cluster: { ...orders, status: { ...orders.status, conditions } },
    components: [{ ...main, status: { readyGroups: 0, conditions, groupStatus } }],
  });
  expect(text).toContain('MAY SERVE, BUT DOES NOT ANSWER THE OPERATOR: 0 of 2 broker groups are');
  expect(text).toMatch(/^orders-main-0 +- +UNKNOWN +\? of 3$/m);
});

test('an old status says so before all else', () => {
  const gone: OperatorLiveness = {
    state: 'Gone',
    lease: 'mq/op',
    since: '2026-01-01T10:00:00.000Z',
  };
  expect(shown(live, gone)).toMatch(
    /^THIS STATUS IS OLD: nobody has kept it current since 2026-01-01T10:00:00.000Z \(2 hours ago\): the operator "mq\/op" does not run\n/,
  );
});

test('a cluster that no operator has seen does not serve, and says why', () => {
  const { status: _status, ...unseen } = orders;
  const unknown: OperatorLiveness = { state: 'Unknown', lease: null, why: 'nobody marked it' };
  expect(shown({ cluster: unseen, components: [] }, unknown)).toBe(
    `Of this status: its age is unknown: nobody marked it
mq/orders DOES NOT SERVE: 0 of 2 broker groups take messages

Not ready:
  no operator has looked at it`,
  );
});
