/** Requests that name a topic, a message or a client in another way than by a field of the header. */

import { expect, test } from 'vitest';
import { Admin } from '../client/mod.ts';
import { RemotingClient } from '../network/remoting/mod.ts';
import {
  type Command,
  type Credentials,
  decodeHandle,
  formatProperties,
  parseOffsetMessageId,
  responseCodes,
} from '../protocol/mod.ts';
import { ADMIN, SERVERS } from './cluster/spec.ts';
import type { ClosedCluster } from './fakes/closed-cluster.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';
import {
  codeOf,
  GROUP,
  message,
  receive,
  send,
  TOPIC,
} from './simulation/clusters/proxied-cluster.ts';
import { NAME_SERVER } from './simulation/clusters/specs.ts';
import { requestOf, topicOf } from './simulation/life/group-client.ts';

const { SUCCESS, NO_PERMISSION } = responseCodes;
const QUICK_CHECKS = ['transactionCheckInterval=1000', 'transactionTimeOut=1000'];
const HALF = {
  code: 310,
  fields: {
    a: 'shop',
    b: 'orders',
    c: 'TBW102',
    d: '1',
    e: '0',
    f: '4',
    g: '1',
    h: '0',
    i: 'TRAN_MSG\u0001true\u0002PGROUP\u0001shop\u0002UNIQ_KEY\u0001A\u0002',
  },
  body: Buffer.from('x'),
};

/** Joins the producer group, and returns the list that gets its checks. */
async function join(cluster: ClosedCluster, user: Credentials): Promise<Command[]> {
  const checks: Command[] = [];
  const onRequest = (command: Command): void => void checks.push(command);
  const client = new RemotingClient(cluster.runtimeOf(user), { onRequest });
  const beat = { clientID: user.accessKey, producerDataSet: [{ groupName: 'shop' }] };
  const body = Buffer.from(JSON.stringify(beat));
  expect((await client.call(cluster.master, { code: 34, body }, { timeoutMs: 5000 })).code).toBe(0);
  return checks;
}

test('only producers that may send to its topic are asked about a transaction without an owner', () =>
  withClosedCluster({ brokers: QUICK_CHECKS }, async (cluster) => {
    const other = await join(cluster, await cluster.addUser('other', 'Allow All Topic:bills'));
    const fields = { ...HALF.fields, g: String(cluster.plain.clock.wallMs()) };
    await cluster.call(SERVERS, { ...HALF, fields });
    await cluster.sleep(4000);
    const shop = await join(
      cluster,
      await cluster.addUser('shop', 'Allow Pub Topic:orders 192.0.2.0/24'),
    );
    await cluster.sleep(3000);
    expect([other.length, shop.length > 0]).toEqual([0, true]);
  }));

test('a producer that joined while the broker only logged is asked only after its next heartbeat', () =>
  withClosedCluster({ brokers: [...QUICK_CHECKS, 'accessLogOnly=true'] }, async (cluster) => {
    const stranger = await join(cluster, { accessKey: 'admin', secretKey: 'guessed' });
    await cluster.call(ADMIN, { code: 25, body: Buffer.from('accessLogOnly=false') });
    const fields = { ...HALF.fields, g: String(cluster.plain.clock.wallMs()) };
    await cluster.call(ADMIN, { ...HALF, fields });
    await cluster.sleep(4000);
    const admin = await join(cluster, ADMIN);
    await cluster.sleep(3000);
    expect([stranger.length, admin.length > 0]).toEqual([0, true]);
  }));

test('a pull and a pop wait for 30 s at most, so that they do not outlive the rights of their user', () =>
  withClosedCluster({}, async (cluster) => {
    await cluster.send(ADMIN, 'orders');
    await cluster.call(ADMIN, requestOf('UPDATE_AND_CREATE_TOPIC', topicOf('quiet')));
    const client = new RemotingClient(cluster.runtimeOf(ADMIN));
    const common = { consumerGroup: 'billing', topic: 'orders', queueId: '0', maxMsgNums: '1' };
    const day = '86400000';
    const pull = {
      queueOffset: '1',
      sysFlag: '6',
      commitOffset: '0',
      subVersion: '0',
      subscription: '*',
    };
    const pop = { invisibleTime: '60000', bornTime: '0', initMode: '1', consumerGroup: 'audit' };
    await cluster.call(ADMIN, { code: 200, body: Buffer.from('{"groupName":"audit"}') });
    const startMs = cluster.plain.clock.monotonicMs();
    const seconds = [
      { code: 11, fields: { ...common, ...pull, suspendTimeoutMillis: day } },
      { code: 200_050, fields: { ...common, ...pop, topic: 'quiet', pollTime: day } },
    ].map(async (request) => {
      await client.call(cluster.master, request, { timeoutMs: 40_000 });
      return Math.round((cluster.plain.clock.monotonicMs() - startMs) / 5000) * 5;
    });
    expect(await Promise.all(seconds)).toEqual([30, 30]);
  }));

test('the topic in a header does not stand for the message or the list that follows it', () =>
  withClosedCluster({}, async (cluster) => {
    const other = await cluster.addUser('other', 'Allow All Topic:bills', 'Allow All Group:*');
    const msgId = (await cluster.call(ADMIN, HALF)).fields['msgId'] ?? '';
    await cluster.sleep(100);
    for (const request of [
      { code: 323, fields: { topic: 'bills', msgId } },
      { code: 208, fields: { consumerGroup: 'billing', topicList: 'bills;orders' } },
    ]) {
      const answers = [await cluster.call(other, request), await cluster.call(ADMIN, request)];
      expect(answers.map(({ code }) => code)).toEqual([NO_PERMISSION, SUCCESS]);
    }
  }));

const PRODUCER = { settings: { clientType: 1, publishing: { topics: [TOPIC] } } };

test('a gRPC producer is asked only while it may send to the topic, whoever else has its id', () =>
  withClosedCluster({ brokers: QUICK_CHECKS }, async (cluster) => {
    await using admin = Admin.start(cluster.runtimeOf(ADMIN), { nameServers: NAME_SERVER });
    await admin.putTopic({ topic: 'orders', attributes: { 'message.type': 'TRANSACTION' } });
    const client = await cluster.grpcClient(
      await cluster.addUser('shop', 'Allow Pub Topic:orders'),
    );
    const other = await cluster.grpcClient(
      await cluster.addUser('other', 'Allow Pub Topic:orders'),
    );
    const ofOther = other.open('Telemetry', PRODUCER);
    await cluster.sleep(500);
    const { responses } = client.open('Telemetry', PRODUCER);
    await cluster.sleep(500);
    await send(client, message('half', { messageType: 4 }));
    const checksIn = async (durationMs: number): Promise<number> => {
      responses.length = 0;
      await cluster.sleep(durationMs);
      return responses.filter((one) => one.recoverOrphanedTransactionCommand).length;
    };
    expect(await checksIn(3000)).toBeGreaterThan(0);
    expect(ofOther.responses.map((one) => one.settings !== undefined)).toEqual([true]);
    expect(codeOf(await other.call('NotifyClientTermination', {}))).toBe('OK');
    expect(await checksIn(3000)).toBeGreaterThan(0);
    await cluster.users.deleteRules(cluster.master, 'shop');
    await cluster.sleep(100);
    expect(await checksIn(3000)).toBe(0);
  }));

test('a gRPC consumer moves a message that came again to its dead letters', () =>
  withClosedCluster({}, async (cluster) => {
    const rules = ['Allow Sub Topic:orders', 'Allow Sub Group:billing'];
    const client = await cluster.grpcClient(await cluster.addUser('billing', ...rules));
    await cluster.send(ADMIN, 'orders');
    await cluster.sleep(1000);
    await receive(client);
    await cluster.sleep(12_000);
    const [again] = await receive(client);
    expect(again?.systemProperties.deliveryAttempt).toBe(2);
    const request = { group: GROUP, topic: TOPIC, ...again?.systemProperties };
    expect(codeOf(await client.call('ForwardMessageToDeadLetterQueue', request))).toBe('OK');
  }));

const offsetOf = ({ fields }: Command) =>
  String(parseOffsetMessageId(fields['msgId'] ?? '').logOffset);

test('a transaction does not end with one of another topic that has the same key', () =>
  withClosedCluster({}, async (cluster) => {
    const other = await cluster.addUser('other', 'Allow Pub Topic:bills');
    const begin = async (who: Credentials, topic: string) => {
      const half = await cluster.call(who, {
        ...HALF,
        fields: { ...HALF.fields, b: topic, g: String(cluster.plain.clock.wallMs()) },
      });
      const place = {
        commitLogOffset: offsetOf(half),
        tranStateTableOffset: half.fields['queueOffset'] ?? '',
      };
      await cluster.sleep(100);
      return async (commitOrRollback: string) => {
        const fields = { topic, producerGroup: 'shop', ...place, commitOrRollback };
        return (await cluster.call(who, { code: 37, fields })).code;
      };
    };
    const [endOrder, endBill] = [await begin(ADMIN, 'orders'), await begin(other, 'bills')];
    expect([await endBill('12'), await endOrder('8')]).toEqual([SUCCESS, SUCCESS]);
    const store = cluster.masterBroker.store;
    expect(['orders', 'bills'].map((name) => store.topic(name).queue(0).nextOffset)).toEqual([
      1, 0,
    ]);
  }));

test('without the old names of retry topics, a group gets no retry of a group with a longer name', () =>
  withClosedCluster(
    { brokers: ['enableRetryTopicV2=true', 'retrieveMessageFromPopRetryTopicV1=false'] },
    async (cluster) => {
      const user = await cluster.addUser(
        'user',
        'Allow Sub Topic:orders',
        'Allow Sub Group:billing',
      );
      const offset = offsetOf(await cluster.send(ADMIN, '%RETRY%billing_orders'));
      const back = { code: 36, fields: { group: 'billing', offset, delayLevel: '0' } };
      expect((await cluster.call(user, back)).remark).toContain('access the topic of this message');
    },
  ));

test('a recall is not taken for done because of a message of another topic', () =>
  withClosedCluster({ brokers: ['recallMessageEnable=true'] }, async (cluster) => {
    const sendTo = (b: string, properties: Record<string, string>) => {
      const i = formatProperties(new Map(Object.entries({ UNIQ_KEY: 'A', ...properties })));
      return cluster.call(ADMIN, { ...HALF, fields: { ...HALF.fields, b, f: '0', i } });
    };
    const { recallHandle = '' } = (await sendTo('orders', { TIMER_DELAY_SEC: '5' })).fields;
    const TIMER_DELIVER_MS = String(decodeHandle(recallHandle).timeMs);
    await sendTo('bills', { TIMER_DELIVER_MS, TIMER_DEL_UNIQKEY: 'orders+A' });
    // With this prefix, the key has the hash of `A` in the topic of timers.
    const forged = { UNIQ_KEY: 'CCTPKLPA', REAL_TOPIC: 'orders', TIMER_OUT_MS: '1' };
    await sendTo('ta', { ...forged, TIMER_DELIVER_MS, TIMER_DEL_UNIQKEY: 'orders+A' });
    await cluster.sleep(100);
    const recall = { code: 370, fields: { topic: 'orders', recallHandle } };
    expect((await cluster.call(ADMIN, recall)).code).toBe(SUCCESS);
    await cluster.sleep(8000);
    expect(cluster.masterBroker.store.topic('orders').queue(0).nextOffset).toBe(0);
  }));
