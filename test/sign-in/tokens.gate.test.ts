import { expect, test, vi } from 'vitest';
import { Consumer, Producer } from '../../client/mod.ts';
import { FastCheck, RemotingGuard } from '../../network/access/mod.ts';
import { RemotingClient, ServerConnection } from '../../network/remoting/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { ADMIN, SERVERS } from '../cluster/spec.ts';
import { codeOf, RECEIVE } from '../simulation/clusters/proxied-cluster.ts';
import { NAME_SERVER } from '../simulation/clusters/specs.ts';
import { metadataOf, TOKENS, WAYS, World } from './world.ts';

const SHOP = { hasPassword: false, tokenSubject: 'corp:shop' };
const REFUSED = 'check signature failed';
const SETTINGS = { settings: { clientType: 1, publishing: { topics: [{ name: 'orders' }] } } };

test('a token signs in the user that a client names, while user, key and token allow it', () =>
  World.run([], TOKENS, async (it) => {
    const { cluster, issuer } = it;
    await it.addUser('shop', SHOP);
    await cluster.users.createUser(cluster.master, 'claimer', SHOP);
    for (const way of WAYS) {
      const who = it.withToken('shop', 60_000);
      const send = await it.connect(way, who);
      const burst = await Promise.all(Array.from({ length: 30 }, send));
      expect(new Set(burst.map(({ said }) => said))).toEqual(new Set(['OK']));
      expect(burst).toEqual(burst.toSorted((one, other) => one.offset - other.offset));
      const early = issuer.token('shop', it.nowMs + 900_000, { nbf: it.nowMs / 1000 + 600 });
      for (const [change, reason] of [
        [it.withToken('shop', 60_000, 'shoq'), REFUSED],
        [it.withToken('shop', -1), 'the token expired'],
        [{ securityToken: early }, 'not valid yet'],
        [{ securityToken: '' }, REFUSED],
        [{ securityToken: 'x'.repeat(13_000) }, REFUSED],
        [{ accessKey: 'admin' }, REFUSED],
      ] as const) {
        const before = { ...who };
        Object.assign(who, change);
        expect((await send()).said).toContain(reason);
        Object.assign(who, before);
        expect((await send()).said).toBe('OK');
      }
    }
    const withdrawals = [
      () => void (issuer.addKey(), issuer.keys.pop()),
      () => cluster.users.updateUser(cluster.master, 'shop', { tokenSubject: '' }),
    ];
    for (const withdraw of withdrawals) {
      const all = await Promise.all(
        WAYS.map((way) => it.connect(way, it.withToken('shop', 60_000))),
      );
      for (const send of all) expect((await send()).said).toBe('OK');
      await withdraw();
      await cluster.sleep(11_000);
      for (const send of all) expect((await send()).said).toContain(REFUSED);
    }
    expect(cluster.simulation.history.lines.join()).toContain('no key of the issuer');
    expect(cluster.simulation.history.lines.join()).not.toContain('eyJ');
  }));

test('our client follows its token file, and its sends take the fast path', () =>
  World.run([], TOKENS, async (it) => {
    const { plain, simulation } = it.cluster;
    await it.addUser('shop', SHOP);
    const options = {
      nameServers: NAME_SERVER,
      credentials: { accessKey: 'shop', tokenFile: '/token' },
    };
    expect(() => Producer.start(plain, options)).toThrow('expected a file with one JWT');
    simulation.mounted.set('/token', () => `${it.withToken('shop', 4000).securityToken}\n`);
    let received = 0;
    const consuming = { group: 'billing', subscriptions: { orders: '*' }, heartbeatMs: 1000 };
    await using _consumer = await Consumer.start(plain, {
      ...options,
      ...consuming,
      onMessage: ({ body }) => void (received += Number(body.toString() === 'x')),
    });
    await it.cluster.sleep(2000);
    await using producer = Producer.start(plain, options);
    using allows = vi.spyOn(FastCheck.prototype, 'allows');
    for (let count = 0; count < 100; count++) {
      await producer.send({ topic: 'orders', body: 'x' });
      await it.cluster.sleep(100);
    }
    expect(received).toBe(100);
    expect(allows.mock.results.filter(({ value }) => value).length).toBeGreaterThan(160);
    expect(simulation.history.lines.filter((line) => line.includes('Refused a'))).toEqual([]);
  }));

test('a token is passed on neither to a broker nor to a consumer', () =>
  World.run([], TOKENS, async (it) => {
    const { cluster } = it;
    await it.addUser('shop', { ...SHOP, userType: 'Super' });
    const who = it.withToken('shop', 60_000);
    using atBrokers = vi.spyOn(RemotingGuard.prototype, 'check');
    for (const way of ['proxy', 'gRPC'] as const) expect(await it.sendOnce(way, who)).toBe('OK');
    const relayed = JSON.stringify(atBrokers.mock.calls.map(([{ fields }]) => fields));
    await using _consumer = await Consumer.start(cluster.runtimeOf(ADMIN), {
      nameServers: NAME_SERVER,
      host: '10.0.0.9',
      instanceName: 'one',
      group: 'billing',
      subscriptions: { orders: '*' },
      onMessage: () => undefined,
    });
    await cluster.sleep(1000);
    using toConsumers = vi.spyOn(ServerConnection.prototype, 'call');
    const fields = { consumerGroup: 'billing', clientId: '10.0.0.9@one' };
    await cluster.call(who, { code: brokerRequests.GET_CONSUMER_RUNNING_INFO.code, fields });
    const passedOn = relayed + JSON.stringify(toConsumers.mock.calls);
    expect(passedOn).toMatch(/orders.*billing/);
    expect(passedOn).not.toContain(who.securityToken);
  }));

test('the fast path tells nothing about a password while a token is checked', () =>
  World.run([], TOKENS, async (it) => {
    await it.addUser('shop', { tokenSubject: 'corp:shop' });
    const who = { accessKey: 'shop', secretKey: 'shop-password', securityToken: 'a.b.c' };
    using allows = vi.spyOn(FastCheck.prototype, 'allows');
    const send = await it.connect('master', who);
    expect([(await send()).said, (await send()).said]).toEqual(['OK', 'OK']);
    expect(allows.mock.results).toMatchObject([false, false, true].map((value) => ({ value })));
  }));

test('what is open ends with the token, unless the client has shown the next one for that user', () =>
  World.run([], TOKENS, async (it) => {
    const { cluster } = it;
    await it.addUser('shop', SHOP);
    const open = new Set<string>();
    const watch = (name: string, ended: Promise<unknown>): void => {
      open.add(name);
      void Promise.allSettled([ended]).then(() => open.delete(name));
    };
    const queue = { topic: 'orders', queueId: '0', bname: 'group' };
    const waiting = {
      queueOffset: '1',
      maxMsgNums: '1',
      sysFlag: '6',
      suspendTimeoutMillis: '20000',
    };
    const fields = {
      ...queue,
      ...waiting,
      consumerGroup: 'billing',
      commitOffset: '0',
      subscription: '*',
      subVersion: '0',
    };
    const streams = [];
    for (const [name, next] of Object.entries({
      renewed: it.withToken('shop', 60_000),
      other: ADMIN,
    })) {
      for (const way of ['master', 'proxy'] as const) {
        const who = it.withToken('shop', 5000);
        const connection = await new RemotingClient(cluster.runtimeOf(who)).connect(
          it.addressOf(way),
        );
        watch(`${name} ${way}`, connection.call({ code: 11, fields }, 30_000));
        Object.assign(who, next);
        await connection.call({ code: brokerRequests.GET_MAX_OFFSET.code, fields: queue }, 3000);
      }
      const client = await it.grpc(it.withToken('shop', 5000));
      const stream = client.open('Telemetry', SETTINGS);
      streams.push(stream);
      watch(`${name} stream`, stream.ended);
      const nothing = {
        filterExpression: { type: 1, expression: 'none' },
        longPollingTimeout: 15_000,
      };
      watch(
        `${name} receive`,
        client.open('ReceiveMessage', { ...RECEIVE, ...nothing }, 30_000).ended,
      );
      await cluster.sleep(100);
      client.metadata = metadataOf(next, it.nowMs);
      await client.call('Heartbeat', { clientType: 1 });
    }
    await cluster.sleep(3000);
    expect(open.size).toBe(8);
    await cluster.sleep(2100);
    expect([...open].join()).toBe('renewed master,renewed proxy,renewed stream,renewed receive');
    streams[0]?.write(SETTINGS);
    await cluster.sleep(100);
    expect(streams[0]?.responses.map(codeOf)).toEqual(['OK', 'OK']);
  }));

test('a user without a password takes no signature, and no token without TLS', () =>
  World.run([], TOKENS.slice(0, 1), async (it) => {
    const { cluster } = it;
    await it.addUser('shop', SHOP);
    const asked = { code: brokerRequests.AUTH_GET_USER.code, fields: { username: 'shop' } };
    // What an older proxy takes for its password.
    const { password } = JSON.parse((await cluster.call(SERVERS, asked)).body.toString()) as {
      password: string;
    };
    expect(password).toMatch(/[\da-f]{48}/);
    for (const way of WAYS) {
      expect(await it.sendOnce(way, it.withToken('shop', 60_000))).toContain('connection with TLS');
      // An HTTP request has either a password or a token.
      const both = { ...ADMIN, securityToken: 'of another cloud' };
      expect(await it.sendOnce(way, way === 'HTTP' ? ADMIN : both)).toBe('OK');
      for (const secretKey of ['', 'shop-password', password]) {
        expect(await it.sendOnce(way, { accessKey: 'shop', secretKey })).toContain(REFUSED);
      }
    }
    const update = (settings: object) => cluster.users.updateUser(cluster.master, 'shop', settings);
    await expect(update({ tokenSubject: 'shop' })).rejects.toThrow('the name of an issuer');
    await expect(update({ certificateSubject: 'CN=a, O=b' })).rejects.toThrow('without a space');
    await expect(update({ otherPassword: 'p' })).rejects.toThrow('needs a first one');
    await expect(update({ ...SHOP, password: 'p' })).rejects.toThrow('expected none');
    await update({ password: 'p' });
    expect(await it.sendOnce('master', { accessKey: 'shop', secretKey: 'p' })).toBe('OK');
  }));

test('an old gRPC signature is refused, but a stream outlives its signature', () =>
  World.run([], [], async (it) => {
    const client = await it.grpc(ADMIN);
    const stream = client.open('Telemetry', SETTINGS);
    await it.cluster.sleep(100);
    for (const { host } of it.cluster.servers) host.wallClock.offsetMs = 13 * 3_600_000;
    stream.write(SETTINGS);
    const { status } = await client.call('Heartbeat', { clientType: 1 });
    expect(status.message).toContain('the signature is old');
    await it.cluster.sleep(100);
    expect(stream.responses.map(codeOf)).toEqual(['OK', 'OK']);
  }));

test('a stream outlives the key of its first token only if its client has shown a later one', () =>
  World.run([], TOKENS, async (it) => {
    const { cluster, issuer } = it;
    await it.addUser('shop', SHOP);
    const first = it.withToken('shop', 900_000);
    const renewed = await it.grpc(first);
    const streams = [renewed, await it.grpc(first)].map((one) => one.open('Telemetry', SETTINGS));
    await cluster.sleep(100);
    issuer.addKey();
    issuer.keys.pop();
    await cluster.sleep(6000);
    const securityToken = issuer.token('shop', it.nowMs + 90_000, { nbf: it.nowMs / 1000 + 58 });
    renewed.metadata = metadataOf({ ...first, securityToken }, it.nowMs);
    await renewed.call('Heartbeat', { clientType: 1 });
    for (const stream of streams) stream.write(SETTINGS);
    renewed.metadata = metadataOf(first, it.nowMs);
    streams.push(renewed.open('Telemetry', SETTINGS));
    await cluster.sleep(100);
    const answers = streams.map(({ responses }) => responses.map(codeOf).join());
    expect(answers).toEqual(['OK,OK', 'OK,UNAUTHORIZED', 'UNAUTHORIZED']);
  }));
