/** RocketMQ's set-ups with users, but without `innerClientAuthenticationCredentials`. */

import { expect, test } from 'vitest';
import { brokerSchema } from '../broker/mod.ts';
import { keyTable } from '../manifest/mod.ts';
import { RemotingClient } from '../network/remoting/mod.ts';
import {
  brokerRequests,
  type Credentials,
  nameServerRequests,
  parseOffsetMessageId,
} from '../protocol/mod.ts';
import { loadConfig } from '../runtime/config/mod.ts';
import { WITH_USERS } from './cluster/layout.ts';
import { ADMIN } from './cluster/spec.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';
import { codeOf, message, send } from './simulation/clusters/proxied-cluster.ts';

const { AUTH_CREATE_USER, AUTH_GET_USER, CONSUMER_SEND_MSG_BACK, PREPARE_REPLICA } = brokerRequests;
const [SUCCESS, NO_PERMISSION] = [0, 16];
const NONE = 'innerClientAuthenticationCredentials=';
const OPEN = ['authenticationEnabled=false', 'authorizationEnabled=false'];
const PORT_OPEN = 'replicationPortOpen=true';
const CHECKING = ['authenticationEnabled=true', 'authorizationEnabled=true'];
const TOPIC = 'orders';
const PROXY = 'checking:8080';

test('a proxy applies the users and rules of an open broker, also to an offset', () =>
  withClosedCluster({ all: [...OPEN, NONE], brokers: [PORT_OPEN] }, async (cluster) => {
    const shop = await cluster.addUser('shop', 'Allow All Topic:own', 'Allow Sub Group:shop');
    await cluster.addProxy('checking', [NONE]);
    await cluster.addProxy('lax', [NONE, 'authorizationEnabled=false']);
    await cluster.addProxy('listed', [NONE, 'authorizationWhitelist=36']);
    const handBack = async (who: Credentials, offset: number, proxy = PROXY) => {
      const fields = { group: 'shop', offset: `${offset}`, delayLevel: '0', bname: 'group' };
      return (await cluster.call(who, { code: CONSUMER_SEND_MSG_BACK.code, fields }, proxy)).code;
    };
    for (const [topic, code] of Object.entries({ own: SUCCESS, other: NO_PERMISSION })) {
      const { msgId = '' } = (await cluster.send(undefined, topic)).fields;
      await cluster.sleep(2000);
      expect((await cluster.send(shop, topic, PROXY)).code).toBe(code);
      expect(await handBack(shop, parseOffsetMessageId(msgId).logOffset)).toBe(code);
      for (const proxy of ['lax:8080', 'listed:8080']) {
        expect(await handBack(shop, parseOffsetMessageId(msgId).logOffset, proxy)).toBe(SUCCESS);
      }
    }
    for (const who of [undefined, { ...shop, secretKey: 'wrong' }]) {
      expect((await cluster.send(who, 'own', PROXY)).code).toBe(NO_PERMISSION);
    }
    expect((await cluster.send(ADMIN, 'other', PROXY)).code).toBe(SUCCESS);
    // The log begins with the journal, which has the passwords.
    expect(await handBack(ADMIN, 0)).toBe(1);
  }));

test('a proxy that gets no passwords checks gRPC and HTTP too, and follows a change', () =>
  withClosedCluster(
    { all: [...OPEN, NONE], brokers: [PORT_OPEN], proxy: CHECKING },
    async (cluster) => {
      const shop = await cluster.addUser('shop', 'Allow All *');
      await cluster.send(undefined, TOPIC);
      await cluster.sleep(2000);
      const admitted = async (who: Credentials) => {
        const [grpc, http] = [await cluster.grpcClient(who), await cluster.httpClient(who)];
        const answer = await send(grpc, message('x'));
        const sent = await http.call('send', { body: 'x' });
        const { code } = await cluster.send(who, TOPIC, 'proxy0:8080');
        return [codeOf(answer) === 'OK', sent.status === 200, code === SUCCESS];
      };
      const changed = { ...shop, secretKey: 'second' };
      expect(await admitted(shop)).toEqual([true, true, true]);
      expect(await admitted(changed)).toEqual([false, false, false]);
      await cluster.users.updateUser(cluster.master, 'shop', { password: changed.secretKey });
      await cluster.sleep(10_100);
      expect(await admitted(shop)).toEqual([false, false, false]);
      expect(await admitted(changed)).toEqual([true, true, true]);
    },
  ));

test('a proxy that gets no passwords needs no round trip for each send of a connection', () =>
  withClosedCluster(
    { all: [...OPEN, NONE], brokers: [PORT_OPEN], proxy: CHECKING },
    async (cluster) => {
      const shop = await cluster.addUser('shop', 'Allow All *');
      await cluster.send(undefined, TOPIC);
      await cluster.sleep(2000);
      const { clock } = cluster.plain;
      const timeOf = async (count: number) => {
        const startMs = clock.monotonicMs();
        const sends = Array.from({ length: count }, () => cluster.send(shop, TOPIC, 'proxy0:8080'));
        expect(new Set((await Promise.all(sends)).map(({ code }) => code))).toEqual(new Set([0]));
        return clock.monotonicMs() - startMs;
      };
      const firstMs = await timeOf(1);
      expect(await timeOf(200)).toBeLessThan(5 * firstMs);
    },
  ));

test('a proxy that gets no passwords waits only once for a broker group that is silent', () =>
  withClosedCluster(
    { all: [...OPEN, NONE], brokers: [PORT_OPEN], proxy: CHECKING },
    async (cluster) => {
      const shop = await cluster.addUser('shop', 'Allow All *');
      // The proxy reads the user from the group whose name comes first.
      const silent = await cluster.startGroup('first', [...OPEN, NONE, 'brokerName=first']);
      await cluster.users.createUser('first:10911', 'shop', {
        password: shop.secretKey,
        userType: 'Super',
      });
      await cluster.send(undefined, TOPIC);
      await cluster.sleep(2000);
      const { clock } = cluster.plain;
      const timeOfSignIn = async () => {
        await using client = new RemotingClient(cluster.runtimeOf(shop));
        const startMs = clock.monotonicMs();
        const route = {
          code: nameServerRequests.GET_ROUTEINFO_BY_TOPIC.code,
          fields: { topic: TOPIC },
        };
        expect((await client.call('proxy0:8080', route)).code).toBe(SUCCESS);
        return clock.monotonicMs() - startMs;
      };
      await timeOfSignIn();
      silent.pause(60_000);
      expect(await timeOfSignIn()).toBeGreaterThan(1000);
      expect(await timeOfSignIn()).toBeLessThan(100);
    },
  ));

const WITH_CREDENTIALS = [...WITH_USERS.slice(-1), 'enableAclRpcHookForClusterMode=true'];
test.each([
  ['have an initial user', [...OPEN, NONE], [], false],
  ['check users, and know the proxy', [], WITH_CREDENTIALS, false],
  ['have an initial user, and the proxy is open in writing', [...OPEN, NONE], OPEN, true],
  ['only log, while the cluster is being secured', ['accessLogOnly=true'], [], true],
  ['have only the user of the servers', [...OPEN, 'initAuthenticationUser='], [], true],
])('a proxy without authentication, whose brokers %s', (_, all, ofProxy, isServed) =>
  withClosedCluster({ all, brokers: [PORT_OPEN] }, async (cluster) => {
    await cluster.addUser('shop');
    await cluster.send(ADMIN, TOPIC);
    await cluster.addProxy('bare', [...ofProxy, 'httpEnabled=true'], []);
    await cluster.sleep(1000);
    const remoting = await cluster.send(undefined, TOPIC, 'bare:8080');
    const grpc = await send(await cluster.grpcClient(undefined, 8081, 'id', 'bare'), message('x'));
    const http = await (await cluster.httpClient(undefined, 8081, 'bare')).call('send', {
      body: 'x',
    });
    expect([remoting.code, codeOf(grpc), http.status]).toEqual(
      isServed ? [SUCCESS, 'OK', 200] : [NO_PERMISSION, 'FORBIDDEN', 403],
    );
    expect(String(remoting.remark).includes('write authenticationEnabled=false')).toBe(!isServed);
  }),
);

test('a running proxy without authentication stops serving when its brokers are secured', () =>
  withClosedCluster({ all: ['accessLogOnly=true'] }, async (cluster) => {
    await cluster.addProxy('bare', WITH_CREDENTIALS, []);
    expect((await cluster.send(undefined, TOPIC, 'bare:8080')).code).toBe(SUCCESS);
    const { code } = brokerRequests.UPDATE_BROKER_CONFIG;
    await cluster.call(ADMIN, { code, body: Buffer.from('accessLogOnly=false') });
    await cluster.sleep(10_100);
    expect((await cluster.send(undefined, TOPIC, 'bare:8080')).code).toBe(NO_PERMISSION);
  }));

test('only a broker without a user of the servers tells passwords, and only to a Super user', () =>
  withClosedCluster({ all: OPEN }, async (cluster) => {
    const shop = { accessKey: 'shop', secretKey: 'shop-password' };
    const entries = [{ decision: 'Allow', actions: ['All'], resource: '*', sourceIps: [] }];
    const toldBy = async (name: string, settings: readonly string[]) => {
      const address = `${name}:10911`;
      await cluster.startGroup(name, [`brokerName=${name}`, ...settings]);
      await cluster.users.createUser(address, 'shop', { password: shop.secretKey });
      await cluster.users.putRules(address, 'shop', [{ entries }]);
      const get = { code: AUTH_GET_USER.code, fields: { username: 'shop' } };
      const answers = [undefined, shop, ADMIN].map((who) => cluster.call(who, get, address));
      return (await Promise.all(answers)).map(({ body }) => body.includes(shop.secretKey));
    };
    expect(await toldBy('open', OPEN)).toEqual([false, false, false]);
    expect(await toldBy('bare', [...OPEN, NONE, 'initAuthenticationUser='])).not.toContain(true);
    expect(await toldBy('guide', [...OPEN, NONE])).toEqual([false, false, true]);
    const body = Buffer.from('{"password":"p","userType":"Super"}');
    const create = { code: AUTH_CREATE_USER.code, fields: { username: 'own' }, body };
    for (const who of [undefined, shop, { ...ADMIN, secretKey: 'guessed' }]) {
      expect((await cluster.call(who, create, 'guide:10911')).code).toBe(NO_PERMISSION);
    }
    expect(await toldBy('closed', [NONE])).toEqual([false, false, true]);
    expect((await cluster.send(undefined, 'a', 'closed:10911')).code).toBe(NO_PERMISSION);
    expect((await cluster.send(shop, 'a', 'closed:10911')).code).toBe(SUCCESS);
    const prepare = { code: PREPARE_REPLICA.code, fields: { needsSnapshot: 'false' } };
    expect((await cluster.call(ADMIN, prepare, 'closed:10911')).fields['ticket']).toBeUndefined();
  }));

test('a broker does not start if it could not copy, or would be more open than its file says', () => {
  const host = { name: 'h', address: '10.0.0.1', homeFolder: '/', environment: {} };
  const load = (...more: string[]) =>
    loadConfig(brokerSchema, { host, assignments: ['authenticationEnabled=true', ...more] });
  expect(() => load('brokerRole=SLAVE', 'brokerId=1')).toThrow('could not copy');
  const slave = [...OPEN, 'brokerRole=SLAVE', 'brokerId=1', 'adminUserPath=/admin'];
  for (const none of [NONE, `${NONE}{}`]) {
    expect(() => load(...slave, none)).toThrow('only brokers');
  }
  expect(() => load(...slave, PORT_OPEN)).not.toThrow();
  expect(() => load('aclEnable=true')).toThrow('authorizationEnabled=true');
  expect(load('aclEnable=true', 'authorizationEnabled=true').remarks.join()).toContain('not read');
});

test('aclEnable in a manifest is refused alone, so that other settings still apply', () => {
  expect([...keyTable(brokerSchema).refusals({ aclEnable: 'true' }).keys()]).toEqual(['aclEnable']);
});
