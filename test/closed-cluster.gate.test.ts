import { describe, expect, test } from 'vitest';
import { Admin, Consumer, Producer } from '../client/mod.ts';
import {
  brokerRequests,
  type Command,
  controllerRequests,
  encodeCommand,
  nameServerRequests,
  parseOffsetMessageId,
  RECORD,
  responseCodes,
  roleCredentials,
  SERVER_ROLES,
  signed,
} from '../protocol/mod.ts';
import { ADMIN, SERVERS } from './cluster/spec.ts';
import {
  ENCRYPTED_PASSWORD,
  ENFORCED_TLS,
  REPLICA_HANDSHAKE,
  withClosedCluster,
} from './fakes/closed-cluster.ts';
import { ack, codeOf, message, receive, send } from './simulation/clusters/proxied-cluster.ts';
import { STORE } from './simulation/clusters/servers.ts';
import { NAME_SERVER } from './simulation/clusters/specs.ts';

const { SUCCESS, NO_PERMISSION } = responseCodes;
const { AUTH_GET_USER, AUTH_LIST_USER, CONSUMER_SEND_MSG_BACK, VIEW_MESSAGE_BY_ID } =
  brokerRequests;
const SEND = { a: 'p', c: 'TBW102', d: '1', e: '0', f: '0', g: '1', h: '0' };
const offsetOf = ({ fields }: Command) =>
  String(parseOffsetMessageId(fields['msgId'] ?? '').logOffset);

function sendFrame(who: typeof ADMIN, topic: string, more: object = {}): Buffer {
  const fields = { ...SEND, b: topic, ...more };
  const header = { code: 310, language: 0, version: 479, opaque: 1, flag: 0, fields };
  return encodeCommand(
    signed({ ...header, body: Buffer.from('x'), serialization: 'ROCKETMQ' }, who),
  );
}

describe('a closed cluster', () => {
  test.each([
    ['without TLS', []],
    ['with enforced TLS', ENFORCED_TLS],
  ])('%s serves its users directly and through a proxy, also after a failover', (_name, all) =>
    withClosedCluster({ all, controllerCount: 3 }, async (cluster) => {
      await using admin = Admin.start(cluster.runtimeOf(ADMIN), { nameServers: NAME_SERVER });
      await admin.putTopic({ topic: 'orders' });
      const shop = await cluster.addUser('shop', 'Allow Pub Topic:orders');
      const billing = await cluster.addUser(
        'billing',
        'Allow Sub Topic:orders',
        'Allow Sub Group:billing',
      );
      cluster.masterHost.crash();
      await cluster.sleep(15_000);
      const received: string[] = [];
      const runtime = cluster.runtimeOf(undefined);
      await using _consumer = await Consumer.start(runtime, {
        nameServers: NAME_SERVER,
        credentials: billing,
        group: 'billing',
        subscriptions: { orders: '*' },
        onMessage: ({ body }) => void received.push(body.toString()),
      });
      await cluster.sleep(3000);
      for (const nameServers of [NAME_SERVER, 'proxy0:8080']) {
        await using producer = Producer.start(runtime, { nameServers, credentials: shop });
        await producer.send({ topic: 'orders', body: nameServers });
      }
      expect(codeOf(await send(await cluster.grpcClient(shop), message('gRPC')))).toBe('OK');
      await cluster.sleep(3000);
      expect(received.toSorted()).toEqual(['gRPC', NAME_SERVER, 'proxy0:8080']);
      expect((await cluster.send(billing, 'orders')).remark).toContain(
        'no permission to access Topic:orders',
      );
    }),
  );

  test('with enforced TLS checks clients on the group port of each broker', () =>
    withClosedCluster({ all: ENFORCED_TLS }, async (cluster) => {
      for (const { name } of cluster.brokerHosts) {
        expect((await cluster.send(ADMIN, 'orders', `${name}:10921`)).code).toBe(SUCCESS);
        expect((await cluster.send(undefined, 'orders', `${name}:10921`)).code).toBe(NO_PERMISSION);
      }
    }));

  test('keeps its users when all brokers lose power, or lose the file of users', () =>
    withClosedCluster({ brokers: ['flushDiskType=SYNC_FLUSH'] }, async (cluster) => {
      const shop = await cluster.addUser('shop', 'Allow Pub Topic:orders');
      const gone = await cluster.addUser('gone', 'Allow Pub Topic:orders');
      await cluster.users.deleteUser(cluster.master, 'gone');
      for (const losesFile of [false, true]) {
        for (const host of cluster.brokerHosts) {
          if (losesFile) await cluster.brokerOn(host)?.close();
          host.crash();
        }
        for (const host of cluster.brokerHosts) {
          if (losesFile) {
            const { disk } = host.boot();
            for (const end of ['', '.bak']) {
              await disk.remove(`${STORE}/config/gantry-users.json${end}`);
            }
            disk.syncFolder(`${STORE}/config`);
            host.kill();
          }
          host.restart();
        }
        await cluster.sleep(40_000);
        expect((await cluster.send(shop, 'orders')).code).toBe(SUCCESS);
        expect((await cluster.send(gone, 'orders')).code).toBe(NO_PERMISSION);
      }
    }));

  test('accepts two passwords while one is changed, and none of a disabled user', () =>
    withClosedCluster({}, async (cluster) => {
      const former = await cluster.addUser('shop', 'Allow Pub Topic:*');
      const next = { ...former, secretKey: 'next' };
      const codesAfter = async (settings: object): Promise<number[]> => {
        await cluster.users.updateUser(cluster.master, 'shop', settings);
        await cluster.sleep(11_000);
        const codes = (address: string) =>
          Promise.all(
            [former, next].map(async (who) => (await cluster.send(who, 'a', address)).code),
          );
        const direct = await codes(cluster.master);
        expect(await codes('proxy0:8080')).toEqual(direct);
        return direct;
      };
      expect(await codesAfter({})).toEqual([SUCCESS, NO_PERMISSION]);
      expect(await codesAfter({ otherPassword: 'next' })).toEqual([SUCCESS, SUCCESS]);
      expect(await codesAfter({ password: 'next', otherPassword: '' })).toEqual([
        NO_PERMISSION,
        SUCCESS,
      ]);
      expect(await codesAfter({ userStatus: 'disable' })).toEqual([NO_PERMISSION, NO_PERMISSION]);
    }));

  test('gives a password only to the servers, and logs none', () =>
    withClosedCluster({}, async (cluster) => {
      const reader = await cluster.addUser('reader', 'Allow All *');
      const get = { code: AUTH_GET_USER.code, fields: { username: 'reader' } };
      const bodyOf = async (who: typeof ADMIN, request: typeof get | { code: number }) =>
        (await cluster.call(who, request)).body.toString();
      expect(await bodyOf(SERVERS, get)).toContain('reader-password');
      const shown = [
        await bodyOf(ADMIN, get),
        await bodyOf(SERVERS, { code: AUTH_LIST_USER.code }),
      ];
      shown.push(await bodyOf(ADMIN, { code: brokerRequests.GET_BROKER_CONFIG.code }));
      const end = cluster.masterBroker.store.writtenEnd;
      const store = cluster.masterBroker.store;
      const offsets = Array.from({ length: end }, (_, at) => at).filter((at) =>
        store.findRecord(at),
      );
      expect(offsets.length).toBeGreaterThan(1);
      for (const offset of offsets) {
        const view = { code: VIEW_MESSAGE_BY_ID.code, fields: { topic: 'a', offset: `${offset}` } };
        shown.push(await bodyOf(reader, view));
      }
      const body = Buffer.from('initAuthenticationUser={"username":"a","password":"b-password"}');
      const { remark = '' } = await cluster.call(ADMIN, { code: 25, body });
      expect(remark).toContain('at start only');
      shown.push(remark);
      await cluster.send({ ...reader, secretKey: 'wrong-password' }, 'a');
      const log = JSON.stringify(cluster.simulation.history.lines);
      expect(log).toMatch(
        /Allowed a change.*AUTH_CREATE_USER[^}]*subject\W+reader.*Refused a request/,
      );
      expect([...shown, log].join()).not.toContain('-password');
      expect([...shown, log].join()).not.toContain(ENCRYPTED_PASSWORD);
    }));

  test('lets only a Super user manage Super users', () =>
    withClosedCluster({}, async (cluster) => {
      const manager = await cluster.addUser('manager', 'Allow All Cluster:*');
      const change = async (code: number, username: string, settings: object) => {
        const body = Buffer.from(JSON.stringify(settings));
        return (await cluster.call(manager, { code, fields: { username }, body })).code;
      };
      expect(await change(3001, 'a', { password: 'p' })).toBe(SUCCESS);
      expect(await change(3001, 'b', { password: 'p', userType: 'Super' })).toBe(NO_PERMISSION);
      expect(await change(3002, 'manager', { userType: 'Super' })).toBe(NO_PERMISSION);
      expect(await change(3002, 'admin', { password: 'p' })).toBe(NO_PERMISSION);
      await expect(cluster.users.deleteUser(cluster.master, 'servers')).rejects.toThrow(
        'defines it',
      );
    }));

  test('does not let a user reach the messages of others by their offsets', () =>
    withClosedCluster({}, async (cluster) => {
      const user = await cluster.addUser('user', 'Allow All Topic:own', 'Allow Sub Group:billing');
      await cluster.call(ADMIN, {
        code: 200,
        body: Buffer.from('{"groupName":"billing","retryQueueNums":1}'),
      });
      for (const [topic, code] of [
        ['own', SUCCESS],
        ['secret', NO_PERMISSION],
      ] as const) {
        const offset = offsetOf(await cluster.send(ADMIN, topic));
        const view = { code: VIEW_MESSAGE_BY_ID.code, fields: { topic: 'own', offset } };
        const back = {
          code: CONSUMER_SEND_MSG_BACK.code,
          fields: { group: 'billing', offset, delayLevel: '0' },
        };
        const answers = [
          cluster.call(user, view),
          cluster.call(user, back),
          cluster.call(user, back, 'proxy0:8080'),
        ];
        expect((await Promise.all(answers)).map((one) => one.code)).toEqual([code, code, code]);
      }
    }));

  test('does not take a body that looks like a record for one, confirmed or not', () =>
    withClosedCluster({}, async (cluster) => {
      const user = await cluster.addUser('user', 'Allow All Topic:own');
      await cluster.send(user, 'own');
      const store = cluster.masterBroker.store;
      for (const isConfirmed of [true, false]) {
        if (!isConfirmed) store.confirmBy(() => 0);
        const real = Number(offsetOf(await cluster.send(user, 'own')));
        const body = Buffer.from(store.findRecord(real) ?? '');
        const forged = store.writtenEnd + body.indexOf('for own');
        body.writeBigInt64BE(BigInt(forged), RECORD.logOffset);
        await cluster.call(user, { code: 310, fields: { ...SEND, b: 'own' }, body });
        const codeAt = async (who: typeof ADMIN, offset: number) =>
          (await cluster.call(who, { code: 33, fields: { topic: 'own', offset: `${offset}` } }))
            .code;
        const codes = [codeAt(ADMIN, forged), codeAt(user, forged), codeAt(user, real)];
        expect(await Promise.all(codes)).toEqual([
          responseCodes.SYSTEM_ERROR,
          NO_PERMISSION,
          SUCCESS,
        ]);
        expect(store.confirmOffset > real).toBe(isConfirmed);
      }
    }));

  test('lets nobody find or recall the messages of another topic by their keys', () =>
    withClosedCluster({}, async (cluster) => {
      // The two names have the same hash.
      const user = await cluster.addUser('user', 'Allow All Topic:Aa');
      const due = `TIMER_DELIVER_MS\u0001${cluster.plain.clock.wallMs() + 5000}\u0002`;
      const sendTo = (who: typeof ADMIN, b: string, i: string) =>
        cluster.call(who, { code: 310, fields: { ...SEND, b, i }, body: Buffer.from('x') });
      await sendTo(ADMIN, 'BB', `${due}UNIQ_KEY\u0001A\u0002KEYS\u0001order\u0002`);
      expect((await sendTo(user, 'Aa', `${due}TIMER_DEL_UNIQKEY\u0001BB+A\u0002`)).code).toBe(
        SUCCESS,
      );
      await cluster.sleep(8000);
      const query = { key: 'order', maxNum: '9', beginTimestamp: '0', endTimestamp: `${2 ** 50}` };
      const found = async (who: typeof ADMIN, topic: string) =>
        (await cluster.call(who, { code: 12, fields: { ...query, topic } })).body.length > 0;
      expect([await found(ADMIN, 'BB'), await found(user, 'Aa')]).toEqual([true, false]);
    }));

  test('serves a user through the proxy after a broker group is added, until it is deleted', () =>
    withClosedCluster({}, async (cluster) => {
      const shop = await cluster.addUser('shop', 'Allow Pub Topic:orders');
      await cluster.send(shop, 'orders');
      await cluster.startGroup('added');
      expect(codeOf(await send(await cluster.grpcClient(shop), message('gRPC')))).toBe('OK');
      await cluster.users.deleteUser(cluster.master, 'shop');
      await cluster.sleep(11_000);
      const refused = await send(await cluster.grpcClient(shop), message('gRPC'));
      expect(codeOf(refused)).toBe('UNAUTHORIZED');
    }));

  test('lets only a producer of its topic end a transaction, also by the topic of checks', () =>
    withClosedCluster({}, async (cluster) => {
      const shop = await cluster.addUser('shop', 'Allow Pub Topic:orders');
      const other = await cluster.addUser('other', 'Allow Pub Topic:bills');
      await cluster.send(shop, 'orders');
      const i = 'TRAN_MSG\u0001true\u0002PGROUP\u0001shop\u0002UNIQ_KEY\u0001A\u0002';
      const sent = { ...SEND, a: 'shop', b: 'orders', f: '4', i };
      const half = await cluster.call(shop, { code: 310, fields: sent, body: Buffer.from('x') });
      const fields = {
        topic: 'RMQ_SYS_TRANS_HALF_TOPIC',
        producerGroup: 'shop',
        tranStateTableOffset: '0',
        commitLogOffset: offsetOf(half),
        commitOrRollback: '8',
      };
      await cluster.sleep(100);
      expect((await cluster.call(other, { code: 37, fields })).code).toBe(NO_PERMISSION);
      expect((await cluster.call(shop, { code: 37, fields })).code).toBe(SUCCESS);
    }));

  test('stores a message in the topic that it has checked', () =>
    withClosedCluster({}, async (cluster) => {
      const user = await cluster.addUser('user', 'Allow Pub Topic:own');
      await cluster.send(ADMIN, 'own');
      await cluster.send(ADMIN, 'secret');
      // A key of one invalid byte, whose low bits are those of the key of the topic.
      const frame = sendFrame(user, 'own', { '\uFFFD': 'secret' });
      const at = frame.indexOf('\uFFFD');
      const odd = Buffer.concat([frame.subarray(0, at), Buffer.of(0xe2), frame.subarray(at + 3)]);
      odd.writeInt16BE(1, at - 2);
      for (const length of [0, 4, 25]) odd.writeInt32BE(odd.readInt32BE(length) - 2, length);
      await cluster.answerTo(10_911, odd);
      const store = cluster.masterBroker.store;
      expect(['own', 'secret'].map((topic) => store.topic(topic).queue(0).nextOffset)).toEqual([
        2, 1,
      ]);
    }));

  test('logs only some of many refusals, and says how many it left out', () =>
    withClosedCluster({}, async (cluster) => {
      await Promise.all(Array.from({ length: 100 }, () => cluster.send(undefined, 'orders')));
      await cluster.sleep(1000);
      await cluster.send(undefined, 'orders');
      const { sentences, lines } = cluster.simulation.history;
      expect(sentences.get('Refused a request')).toBe(21);
      expect(lines.join()).toContain('"leftOut":80');
    }));

  test('with accessLogOnly serves everybody and logs whom it would refuse, but lets no stranger change or read a user', () =>
    withClosedCluster({ all: ['accessLogOnly=true'] }, async (cluster) => {
      expect((await cluster.send(undefined, 'orders')).code).toBe(SUCCESS);
      expect((await cluster.send(undefined, 'orders', 'proxy0:8080')).code).toBe(SUCCESS);
      expect(JSON.stringify(cluster.simulation.history.lines)).toContain('Would refuse a request');
      const body = Buffer.from('{"otherPassword":"mine"}');
      const change = { code: 3002, fields: { username: 'admin' }, body };
      const journal = { code: VIEW_MESSAGE_BY_ID.code, fields: { offset: '0' } };
      for (const request of [change, journal]) {
        expect((await cluster.call(undefined, request)).code).toBe(NO_PERMISSION);
      }
    }));
});

describe('the identities of the servers', () => {
  const callers = {
    admin: ADMIN,
    shared: SERVERS,
    ...Object.fromEntries(SERVER_ROLES.map((role) => [role, roleCredentials(SERVERS, role)])),
  };
  const { PREPARE_REPLICA, UPDATE_BROKER_CONFIG } = brokerRequests;

  test.each([
    [{ code: PREPARE_REPLICA.code }, undefined, 'shared broker'],
    [
      { code: controllerRequests.CONTROLLER_RAFT_MESSAGE.code },
      'controller0:9878',
      'shared controller',
    ],
    [
      { code: UPDATE_BROKER_CONFIG.code },
      undefined,
      'admin shared broker controller nameserver operator',
    ],
    [
      { code: nameServerRequests.REGISTER_BROKER.code },
      NAME_SERVER,
      'admin shared broker controller nameserver operator',
    ],
  ])('%j at %s is allowed for: %s', (request, address, wanted) =>
    withClosedCluster({}, async (cluster) => {
      const allowed: string[] = [];
      for (const [name, who] of Object.entries(callers)) {
        if ((await cluster.call(who, request, address)).code !== NO_PERMISSION) allowed.push(name);
      }
      expect(allowed.join(' ')).toBe(wanted);
    }),
  );

  test('are used by the servers, and nobody can read or change their passwords', () =>
    withClosedCluster({ all: ['accessLogOnly=true'] }, async (cluster) => {
      const shop = await cluster.addUser('shop', 'Allow All *');
      await cluster.send(shop, 'orders');
      await cluster.sleep(5000);
      const client = await cluster.grpcClient(shop);
      await receive(client);
      await send(client, message('gRPC'));
      expect(await ack(client, await receive(client))).toBe('OK');
      expect(cluster.simulation.history.sentences.has('Would refuse a request')).toBe(false);
      expect(cluster.simulation.history.lines.join()).toContain('"user":"servers@broker"');
      const proxy = roleCredentials(SERVERS, 'proxy');
      const toldTo = async (who: typeof ADMIN, username: string) =>
        (await cluster.call(who, { code: AUTH_GET_USER.code, fields: { username } })).body.includes(
          'password',
        );
      expect(await toldTo(proxy, 'shop')).toBe(true);
      expect(await toldTo(roleCredentials(SERVERS, 'nameserver'), 'shop')).toBe(false);
      for (const name of ['servers', 'servers@broker']) {
        expect(await toldTo(proxy, name)).toBe(false);
        await expect(
          cluster.users.updateUser(cluster.master, name, { password: 'p' }),
        ).rejects.toThrow('defines it');
      }
    }));
});

describe('the replication port', () => {
  const open = ['authenticationEnabled=false', 'authorizationEnabled=false'];

  test.each([
    [[...open, 'innerClientAuthenticationCredentials=', 'initAuthenticationUser='], [], true],
    [open, [], false],
    [[], [], false],
    [[...open, ...ENFORCED_TLS], [], false],
    [ENFORCED_TLS, ['replicationPortOpen=true'], true],
    // The controller has no TLS.
    [[], ENFORCED_TLS, false],
  ])('with %j and %j serves the replica; a stranger: %s', (all, brokers, isServed) =>
    withClosedCluster({ all, brokers }, async (cluster) => {
      expect(cluster.masterBroker.store.writtenEnd).toBeGreaterThan(0);
      expect(cluster.isInSync).toBe(true);
      expect((await cluster.answerTo(10_912, REPLICA_HANDSHAKE)).length > 0).toBe(isServed);
    }),
  );

  test('takes a ticket once, and no guessed one', () =>
    withClosedCluster({}, async (cluster) => {
      const prepare = {
        code: brokerRequests.PREPARE_REPLICA.code,
        fields: { needsSnapshot: 'false' },
      };
      const { ticket = '' } = (await cluster.call(SERVERS, prepare)).fields;
      const served: boolean[] = [];
      for (const one of [`T${'0'.repeat(32)}`, ticket, ticket]) {
        served.push(
          (await cluster.answerTo(10_912, Buffer.from(one), REPLICA_HANDSHAKE)).length > 0,
        );
      }
      expect(served).toEqual([false, true, false]);
    }));

  test('drops a stranger, but not the replica, when accessLogOnly is switched off', () =>
    withClosedCluster({ all: ['accessLogOnly=true'] }, async (cluster) => {
      const { PREPARE_REPLICA, UPDATE_BROKER_CONFIG } = brokerRequests;
      const prepare = { code: PREPARE_REPLICA.code, fields: { needsSnapshot: 'false' } };
      for (const who of [undefined, ADMIN, { ...SERVERS, secretKey: 'guessed' }]) {
        const { code, fields } = await cluster.call(who, prepare);
        expect([code, fields['ticket']]).toEqual([SUCCESS, undefined]);
      }
      let isClosed = false;
      const events = { onData() {}, onDrain() {}, onClose: () => void (isClosed = true) };
      const address = { host: cluster.masterHost.name, port: 10_912 };
      (await cluster.plain.network.dial(address, events, 1000)).write(REPLICA_HANDSHAKE);
      await cluster.sleep(2000);
      expect(isClosed).toBe(false);
      const body = Buffer.from('accessLogOnly=false');
      await cluster.call(ADMIN, { code: UPDATE_BROKER_CONFIG.code, body });
      await cluster.sleep(1500);
      expect(isClosed).toBe(true);
      const { sentences } = cluster.simulation.history;
      expect(sentences.get('Would refuse a replica: it has no valid ticket')).toBe(1);
      expect(cluster.isInSync).toBe(true);
    }));
});
