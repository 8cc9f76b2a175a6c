/** Every request of every port, from strangers and from users with and without permission. */
import { expect, test } from 'vitest';
import {
  brokerRequests,
  type Credentials,
  controllerRequests,
  nameServerRequests,
  type RequestRow,
  responseCodes,
} from '../protocol/mod.ts';
import { type CallName, calls } from '../proxy/mod.ts';
import { codeOf } from '../simulation/clusters/proxied-cluster.ts';
import { ADMIN, ClosedCluster, NAME_SERVER } from './fakes/closed-cluster.ts';

const ORDERS = { name: 'orders' };
const BILLING = { name: 'billing' };
const QUEUE = { topic: 'orders', brokerName: 'group', queueId: 0 };
const PAIR = { topic: 'orders', consumerGroup: 'billing' };
const REFUSAL = /not signed|check signature failed|has no permission/;

/** For the requests whose bodies name topics and groups. */
const bodies: Readonly<Record<string, object>> = {
  HEART_BEAT: { clientID: 'c', consumerDataSet: [{ groupName: 'billing' }] },
  LOCK_BATCH_MQ: { consumerGroup: 'billing', mqSet: [QUEUE] },
  UNLOCK_BATCH_MQ: { consumerGroup: 'billing', mqSet: [QUEUE] },
  CHECK_CLIENT_CONFIG: { group: 'billing' },
  QUERY_ASSIGNMENT: PAIR,
  SET_MESSAGE_REQUEST_MODE: PAIR,
  BATCH_ACK_MESSAGE: { acks: [{ c: 'billing', t: 'orders' }] },
  UPDATE_AND_CREATE_TOPIC_LIST: { topicConfigList: [{ topicName: 'orders' }] },
  UPDATE_AND_CREATE_SUBSCRIPTIONGROUP: { groupName: 'billing' },
  UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST: { groupConfigList: [{ groupName: 'billing' }] },
};

/** Numbers are missing, so that most handlers refuse the request and change nothing. */
function requestOf(name: string, { code, request }: RequestRow, isBinary: boolean) {
  const names = { topic: ORDERS.name, group: BILLING.name };
  const named = request.rows.flatMap(({ key, field: { resource } }) =>
    resource === undefined ? [] : [[key, names[resource]] as const],
  );
  const place = { offset: '999999', commitLogOffset: '999999', msgId: `${'0'.repeat(26)}FFFFFF` };
  const body = bodies[name] && Buffer.from(JSON.stringify(bodies[name]));
  const serialization = isBinary && code < 2 ** 15 ? 'ROCKETMQ' : 'JSON';
  return { code, fields: { ...place, ...Object.fromEntries(named) }, body, serialization } as const;
}

const rowsFor = (server: string, ...tables: object[]): [string, RequestRow][] =>
  tables
    .flatMap((table) => Object.entries(table) as [string, RequestRow][])
    .filter(([, { servedBy }]) => (servedBy as readonly string[]).includes(server));

/** Without a signature, with a wrong one, with other rights, and with the needed ones. */
async function callersOf(cluster: ClosedCluster) {
  const all = ['Pub', 'Sub', 'Create', 'Update', 'Delete', 'Get', 'List'];
  const made = new Map<string, Credentials>();
  const userWith = async (actions: readonly string[]): Promise<Credentials> => {
    const name = actions.map((one) => one.slice(0, 1)).join('');
    const resources = ['Topic:orders', 'Group:billing', 'Cluster:DefaultCluster'];
    const rules = resources.map((resource) => `Allow ${actions.join(',')} ${resource}`);
    const user = made.get(name) ?? (await cluster.addUser(name, ...rules, 'Allow All Topic:x*'));
    made.set(name, user);
    return user;
  };
  return async (needed: readonly string[]) => {
    const isNeeded = (action: string): boolean => needed.includes(action.toLowerCase());
    const allowed = await userWith(all.filter(isNeeded).slice(0, 1));
    const other = await userWith(all.filter((one) => !isNeeded(one)));
    return [undefined, { ...allowed, secretKey: 'wrong' }, other, allowed];
  };
}

test.each([
  ['broker', (it: ClosedCluster) => it.master],
  ['fast', (it: ClosedCluster) => it.master.replace('10911', '10909')],
  ['proxy', () => 'proxy:8080'],
])('the %s port serves each request only to a user with one of its actions', (port, addressOf) =>
  ClosedCluster.run({}, async (cluster) => {
    const callers = await callersOf(cluster);
    const rows = rowsFor(port, brokerRequests, nameServerRequests);
    expect(rows.length).toBeGreaterThan(20);
    for (const [index, [name, row]] of rows.entries()) {
      // A request may have changed the master.
      await cluster.sleep(5000);
      const refused: boolean[] = [];
      let isServed = true;
      for (const caller of await callers(row.actions ?? [])) {
        const request = requestOf(name, row, index % 2 === 0);
        const { code, remark = '' } = await cluster.call(caller, request, addressOf(cluster));
        refused.push(code === responseCodes.NO_PERMISSION && REFUSAL.test(remark));
        isServed &&= code !== responseCodes.REQUEST_CODE_NOT_SUPPORTED;
      }
      expect([name, ...refused]).toEqual([name, isServed, isServed, isServed, false]);
    }
  }),
);

test.each([
  ['nameserver', NAME_SERVER, nameServerRequests, /^GET_(?!NAMESRV_CONFIG)/],
  ['controller', 'controller:9878', controllerRequests, /GET_(REPLICA|METADATA|SYNC_STATE)/],
])('a %s is open only for questions that change nothing', (port, address, table, open) =>
  ClosedCluster.run({}, async (cluster) => {
    const stored = await cluster.addUser('stored', 'Allow All *');
    for (const [name, row] of rowsFor(port, table)) {
      const refused: boolean[] = [];
      for (const caller of [undefined, { ...ADMIN, secretKey: 'wrong' }, stored, ADMIN]) {
        const answer = await cluster
          .call(caller, requestOf(name, row, false), address)
          .catch(() => undefined);
        refused.push(REFUSAL.test(answer?.remark ?? ''));
      }
      const isClosed = !open.test(name);
      expect([name, ...refused]).toEqual([name, isClosed, isClosed, isClosed, false]);
    }
  }),
);

test('the gRPC port serves each call only to a user with one of its actions', () =>
  ClosedCluster.run({}, async (cluster) => {
    const callers = await callersOf(cluster);
    const request = {
      topic: ORDERS,
      group: BILLING,
      messageQueue: { topic: ORDERS },
      messages: [{ topic: ORDERS }],
      settings: { subscription: { group: BILLING } },
    };
    for (const name of Object.keys(calls) as CallName[]) {
      const isSending = /Send|Transaction|Recall/.test(name);
      const needed = name === 'QueryRoute' ? ['pub', 'sub'] : [isSending ? 'pub' : 'sub'];
      const refused: boolean[] = [];
      for (const caller of await callers(needed)) {
        const client = await cluster.grpcClient(caller);
        refused.push(codeOf(await client.call(name, request)) === 'UNAUTHORIZED');
        client.close();
      }
      expect([name, ...refused]).toEqual([name, true, true, true, false]);
    }
  }));
