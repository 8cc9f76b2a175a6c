/** A setting that asks for users protects them, whatever the other switches say. */

import { expect, test } from 'vitest';
import { brokerSchema } from '../broker/mod.ts';
import {
  ANY_EPOCH,
  brokerRequests,
  type Credentials,
  METADATA_JOURNAL_TOPIC,
  type RequestRow,
  responseCodes,
} from '../protocol/mod.ts';
import { loadConfig } from '../runtime/config/mod.ts';
import { ADMIN, SERVERS } from './cluster/spec.ts';
import {
  ENCRYPTED_PASSWORD,
  REPLICA_HANDSHAKE,
  withClosedCluster,
} from './fakes/closed-cluster.ts';

const { NO_PERMISSION, SUCCESS } = responseCodes;
const { AUTH_DELETE_ACL, AUTH_UPDATE_USER, UPDATE_AND_CREATE_TOPIC, UPDATE_BROKER_CONFIG } =
  brokerRequests;

test('authentication alone binds the users that have rules', () => {
  const host = { name: 'h', address: '10.0.0.1', homeFolder: '/', environment: {} };
  const load = (...assignments: string[]) => loadConfig(brokerSchema, { host, assignments }).config;
  expect(load().authorizationEnabled).toBe(false);
  expect(load('authenticationEnabled=true').authorizationEnabled).toBe('withRules');
});

test.each([
  ['withRules', NO_PERMISSION],
  ['false', SUCCESS],
])('with authorizationEnabled=%s, only a right lets a user administer', (value, ofDenied) =>
  withClosedCluster({ all: [`authorizationEnabled=${value}`] }, async (cluster) => {
    const free = await cluster.addUser('free');
    const shop = await cluster.addUser('shop', 'Allow All Topic:*', 'Deny All Topic:salaries');
    const deputy = await cluster.addUser('deputy', 'Allow Update Cluster:DefaultCluster');
    for (const topic of ['orders', 'salaries']) await cluster.send(ADMIN, topic);
    await cluster.sleep(2000);
    const sent = async (who: Credentials, topic: string, address?: string) =>
      (await cluster.send(who, topic, address)).code;
    for (const address of [cluster.master, 'proxy0:8080']) {
      expect(await sent(free, 'salaries', address)).toBe(SUCCESS);
      expect(await sent(shop, 'orders', address)).toBe(SUCCESS);
      expect(await sent(shop, 'salaries', address)).toBe(ofDenied);
    }

    const password = Buffer.from('{"otherPassword":"mine"}');
    const ofShop = { subject: 'User:shop' };
    for (const change of [
      { code: AUTH_UPDATE_USER.code, fields: { username: 'shop' }, body: password },
      { code: UPDATE_BROKER_CONFIG.code, body: Buffer.from('traceOn=false') },
      { code: AUTH_DELETE_ACL.code, fields: ofShop },
    ]) {
      expect((await cluster.call(free, change)).code).toBe(NO_PERMISSION);
      expect((await cluster.call(deputy, change)).code).toBe(SUCCESS);
    }
    const topic = { code: UPDATE_AND_CREATE_TOPIC.code, fields: { topic: 'own' } };
    expect((await cluster.call(free, topic)).code).not.toBe(NO_PERMISSION);

    // The loss of its rules gives a user no right.
    await cluster.sleep(11_000);
    for (const address of [cluster.master, 'proxy0:8080']) {
      expect(await sent(shop, 'salaries', address)).toBe(ofDenied);
    }
  }),
);

test('the first password of the administrator never comes back', () =>
  withClosedCluster({}, async (cluster) => {
    const changed = { ...ADMIN, secretKey: 'second' };
    const deletion = { code: brokerRequests.AUTH_DELETE_USER.code, fields: { username: 'admin' } };
    await cluster.users.updateUser(cluster.master, 'admin', { password: changed.secretKey });
    expect((await cluster.call(changed, deletion)).remark).toContain('Disable it');

    // A group that lacks the option accepts the deletion, and passes it on.
    await cluster.startGroup('other', ['brokerName=other', 'initAuthenticationUser=']);
    expect((await cluster.call(changed, deletion, 'other:10911')).code).toBe(SUCCESS);
    await cluster.sleep(5000);
    for (const who of [ADMIN, changed]) {
      expect((await cluster.send(who, 'orders')).code).toBe(NO_PERMISSION);
    }
    const list = { code: brokerRequests.AUTH_LIST_USER.code };
    expect((await cluster.call(SERVERS, list)).body.toString()).toMatch(/^(?!.*admin).*servers/);
  }));

test('accessLogOnly lets strangers copy the log only until it has a password', () =>
  withClosedCluster({ all: ['accessLogOnly=true'] }, async (cluster) => {
    const copied: Buffer[] = [];
    let isClosed = false;
    const events = {
      onData: (bytes: Buffer) => void copied.push(Buffer.from(bytes)),
      onDrain() {},
      onClose: () => void (isClosed = true),
    };
    const address = { host: cluster.masterHost.name, port: 10_912 };
    const connection = await cluster.plain.network.dial(address, events, 1000);
    connection.write(REPLICA_HANDSHAKE);
    await cluster.sleep(500);
    // The replica asks for the log from offset 0.
    connection.write(Buffer.from('000000020000000000000000', 'hex'));
    await cluster.send(undefined, 'orders');
    await cluster.sleep(500);
    expect(Buffer.concat(copied).includes('for orders')).toBe(true);

    await cluster.addUser('shop');
    await cluster.sleep(2000);
    expect(Buffer.concat(copied).includes(ENCRYPTED_PASSWORD)).toBe(false);
    expect(isClosed).toBe(true);
    expect(await cluster.answerTo(10_912, REPLICA_HANDSHAKE)).toHaveLength(0);
    expect(cluster.isInSync).toBe(true);
  }));

const OPEN = ['authenticationEnabled=false', 'authorizationEnabled=false'];

test.each([
  ['an open broker', OPEN, undefined],
  ['an open broker that only logs', [...OPEN, 'accessLogOnly=true'], undefined],
  ['a broker that only logs', ['accessLogOnly=true'], undefined],
  ['a broker that ignores rules', ['authorizationEnabled=false'], 'free'],
])('no request makes %s tell a password', (_name, all, callerName) =>
  withClosedCluster({ all }, async (cluster) => {
    const caller = callerName === undefined ? undefined : await cluster.addUser(callerName);
    // Become a replica while that may still be tolerated.
    const prepare = {
      code: brokerRequests.PREPARE_REPLICA.code,
      fields: { needsSnapshot: 'true' },
    };
    await cluster.call(caller, prepare);
    const { secretKey } = await cluster.addUser('shop');
    const { rawLog } = cluster.masterBroker.store;
    let offset = 0;
    while (rawLog.findRecord(offset)?.includes(ENCRYPTED_PASSWORD) === false) {
      offset += rawLog.findRecord(offset)?.length ?? 0;
    }
    const tellers = async (who: Credentials | undefined) => {
      const names: string[] = [];
      await cluster.call(who, prepare);
      for (const [name, row] of Object.entries<RequestRow>(brokerRequests)) {
        const isRead = row.actions?.some((one) => ['get', 'list', 'sub'].includes(one));
        if (!isRead && !name.startsWith('COPY_')) continue;
        const request = { code: row.code, fields: fieldsFor(row, offset) };
        const answer = await cluster.call(who, request).catch(() => undefined);
        if ([secretKey, ENCRYPTED_PASSWORD].some((one) => answer?.body.includes(one))) {
          names.push(name);
        }
      }
      return names;
    };
    expect(await tellers(caller)).toEqual([]);
    expect(await tellers(SERVERS)).toEqual(
      expect.arrayContaining(['AUTH_GET_USER', 'COPY_LOG_RECORD', 'VIEW_MESSAGE_BY_ID']),
    );
  }),
);

test('an open broker with an initial user lets no stranger copy its log', () =>
  withClosedCluster({ all: OPEN }, async (cluster) => {
    await cluster.startGroup('guide', [
      ...OPEN,
      'brokerName=guide',
      'innerClientAuthenticationCredentials=',
    ]);
    for (const row of [brokerRequests.PREPARE_REPLICA, brokerRequests.COPY_LOG_RECORD]) {
      const request = { code: row.code, fields: fieldsFor(row, 0) };
      expect((await cluster.call(undefined, request, 'guide:10911')).code).toBe(NO_PERMISSION);
    }
    let isClosed = false;
    const events = { onData() {}, onDrain() {}, onClose: () => void (isClosed = true) };
    const address = { host: 'guide', port: 10_912 };
    (await cluster.plain.network.dial(address, events, 1000)).write(Buffer.alloc(8));
    await cluster.sleep(500);
    expect(isClosed).toBe(true);
  }));

/** Fills the required fields, so that the request asks for the user `shop` or for its record. */
function fieldsFor({ request }: RequestRow, offset: number): Record<string, string> {
  const known: Record<string, string | number> = {
    offset,
    epoch: ANY_EPOCH,
    topic: METADATA_JOURNAL_TOPIC,
    username: 'shop',
    maxMsgNums: 32,
    msgId: offset.toString(16).padStart(32, '0'),
  };
  const rows = request.rows.filter(({ key, field }) => field.required || key in known);
  return Object.fromEntries(rows.map(({ key }) => [key, String(known[key] ?? 0)]));
}
