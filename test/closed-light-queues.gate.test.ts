/** Lite topics and light queues under access rules, directly and through a proxy. */

import { expect, test } from 'vitest';
import { brokerRequests, PROPERTY, responseCodes } from '../protocol/mod.ts';
import { ADMIN } from './cluster/spec.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';
import { codeOf, message, receive, send } from './simulation/clusters/proxied-cluster.ts';
import { LiteClient, type LiteMessage } from './simulation/mod.ts';

const { NO_PERMISSION, SUCCESS } = responseCodes;
const [PARTIAL_ADD, LITE_SIMPLE_CONSUMER] = [0, 6];

test('a proxy with its own identity serves lite consumers', () =>
  withClosedCluster({}, async (cluster) => {
    const [topic, group] = [{ name: 'sessions' }, { name: 'agents' }];
    const lite = new LiteClient((request) => cluster.call(ADMIN, request));
    await lite.putTopic();
    await lite.putGroup();
    await lite.send('a', 'hello');
    const rules = ['Allow Sub Topic:sessions', 'Allow Sub Group:agents'];
    const client = await cluster.grpcClient(await cluster.addUser('agent', ...rules));
    const subscription = { group, subscriptions: [{ topic }] };
    client.open('Telemetry', { settings: { clientType: LITE_SIMPLE_CONSUMER, subscription } });
    await cluster.sleep(1000);
    const change = { action: PARTIAL_ADD, topic, group, liteTopicSet: ['a'] };
    expect(codeOf(await client.call('SyncLiteSubscription', change))).toBe('OK');
    const received = await receive(client, { group, messageQueue: { topic } });
    expect(received.map(({ body }) => body.toString())).toEqual(['hello']);
  }));

test('the fast paths of lite consumers need the parent and the group', () =>
  withClosedCluster({}, async (cluster) => {
    const lite = new LiteClient((request) => cluster.call(ADMIN, request));
    await lite.putTopic();
    await lite.putGroup();
    await lite.change('COMPLETE_ADD', ['a']);
    await lite.send('a', '1');
    const [popped] = (await lite.pop()) as [LiteMessage];
    const codesWith = async (name: string, ...resources: string[]) => {
      const user = await cluster.addUser(name, ...resources.map((one) => `Allow Sub ${one}`));
      const client = new LiteClient((request) => cluster.call(user, request));
      return [(await client.askToPop()).code, (await client.ack(popped)).code];
    };
    expect(await codesWith('both', 'Topic:sessions', 'Group:agents')).not.toContain(NO_PERMISSION);
    expect(await codesWith('topic', 'Topic:sessions')).toEqual([NO_PERMISSION, NO_PERMISSION]);
    expect(await codesWith('group', 'Group:agents')).toEqual([NO_PERMISSION, NO_PERMISSION]);
  }));

test('a sender needs the light queues that it names, also if its request looks plain', () =>
  withClosedCluster({ brokers: ['enableLmq=true'] }, async (cluster) => {
    const shop = await cluster.addUser(
      'shop',
      'Allow Pub Topic:orders',
      'Allow Pub Topic:%LMQ%own',
    );
    await cluster.send(shop, 'orders');
    await cluster.sleep(1000);
    const client = await cluster.grpcClient(shop);
    const key = PROPERTY.INNER_MULTI_DISPATCH;
    const sendTo = async (value: string) => {
      const place = { a: 'shop', b: 'orders', c: 'TBW102', d: '1', e: '0', f: '0', g: '1', h: '0' };
      const fields = { ...place, i: `${key}\u0001${value}\u0002` };
      const { code } = brokerRequests.SEND_MESSAGE_V2;
      const direct = await cluster.call(shop, { code, fields, body: Buffer.from('x') });
      const proxied = await send(client, { ...message('x'), userProperties: [{ key, value }] });
      return [direct.code, codeOf(proxied)];
    };
    expect(await sendTo('%LMQ%own')).toEqual([SUCCESS, 'OK']);
    expect(await sendTo('%LMQ%other')).toEqual([NO_PERMISSION, 'FORBIDDEN']);
  }));
