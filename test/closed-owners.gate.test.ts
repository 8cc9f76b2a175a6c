/** Transactions and client ids belong to their user, also if others may send to the same topic. */

import { expect, test } from 'vitest';
import { Admin } from '../client/mod.ts';
import { RemotingClient } from '../network/remoting/mod.ts';
import {
  ANSWER_FLAG,
  brokerRequests,
  type Command,
  type Credentials,
  decodeRecord,
  formatProperty,
  isOneway,
  parseOffsetMessageId,
  responseCodes,
} from '../protocol/mod.ts';
import { ADMIN } from './cluster/spec.ts';
import type { ClosedCluster } from './fakes/closed-cluster.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';
import { NAME_SERVER } from './simulation/clusters/specs.ts';

const { SUCCESS, NO_PERMISSION } = responseCodes;
const { END_TRANSACTION, HEART_BEAT, SEND_MESSAGE_V2, SEND_REPLY_MESSAGE_V2 } = brokerRequests;
const OPTIONS = {
  brokers: ['transactionCheckInterval=1000', 'transactionTimeOut=1000', 'transactionCheckMax=99'],
};
const [COMMIT, ROLLBACK] = ['8', '12'];
const TOPIC = 'shop-orders';

/** All have the same group and client id. Returns the bodies that the broker has sent to it. */
async function join(it: ClosedCluster, user: Credentials): Promise<Buffer[]> {
  const bodies: Buffer[] = [];
  const client = new RemotingClient(it.runtimeOf(user), {
    onRequest(command, connection) {
      bodies.push(command.body);
      if (!isOneway(command)) connection.send({ ...command, flag: ANSWER_FLAG, code: 0 });
    },
  });
  const body = Buffer.from('{"clientID":"same","producerDataSet":[{"groupName":"same"}]}');
  expect((await client.call(it.master, { code: HEART_BEAT.code, body })).code).toBe(SUCCESS);
  return bodies;
}

/** For each user, the senders of the transactions that it is asked about. */
async function checksOf(it: ClosedCluster, ...lists: Buffer[][]): Promise<string[]> {
  for (const list of lists) list.length = 0;
  await it.sleep(5000);
  const senderOf = (record: Buffer) => decodeRecord(record).body.toString();
  return lists.map((list) => [...new Set(list.map(senderOf))].sort().join());
}

function messageOf(it: ClosedCluster, who: Credentials, topic: string, properties: string[][]) {
  const i = properties.map(([name = '', value = '']) => formatProperty(name, value)).join('');
  const g = String(it.plain.clock.wallMs());
  const fields = { a: 'same', b: topic, c: 'TBW102', d: '1', e: '0', f: '0', g, h: '0', i };
  return { fields, body: Buffer.from(who.accessKey) };
}

/** All have the same key, and claim another owner. */
function begin(it: ClosedCluster, who: Credentials, address = it.master): Promise<Command> {
  const claim = ['GANTRY_OWNER', 'one'];
  const properties = [claim, ['TRAN_MSG', 'true'], ['PGROUP', 'same'], ['UNIQ_KEY', 'A'], claim];
  const { body, fields } = messageOf(it, who, TOPIC, properties);
  return it.call(
    who,
    { code: SEND_MESSAGE_V2.code, body, fields: { ...fields, n: 'group' } },
    address,
  );
}

async function end(it: ClosedCluster, who: Credentials, half: Command, commitOrRollback: string) {
  const fields = {
    producerGroup: 'same',
    commitLogOffset: String(parseOffsetMessageId(half.fields['msgId'] ?? '').logOffset),
    tranStateTableOffset: half.fields['queueOffset'] ?? '',
    commitOrRollback,
  };
  const ask = async () => (await it.call(who, { code: END_TRANSACTION.code, fields })).code;
  const code = await ask();
  // An end that meets a check must be sent again.
  return code === responseCodes.SYSTEM_BUSY ? it.sleep(100).then(ask) : code;
}

test.each(['new topic', 'fast path', 'proxy'])(
  'only its sender is asked about a transaction and can end it, also after a failover: %s',
  (way) =>
    withClosedCluster(OPTIONS, async (it) => {
      const rule = `Allow Pub Topic:${TOPIC}`;
      const [one, two] = [await it.addUser('one', rule), await it.addUser('two', rule)];
      await using admin = Admin.start(it.runtimeOf(ADMIN), { nameServers: NAME_SERVER });
      const attributes = { 'message.type': 'TRANSACTION' };
      if (way !== 'new topic') await admin.putTopic({ topic: TOPIC, attributes });
      const address = way === 'proxy' ? 'proxy0:8080' : it.master;
      const [ofOne, ofTwo] = await Promise.all([begin(it, one, address), begin(it, two, address)]);
      const former = it.masterHost;
      former.kill();
      await it.sleep(5000);
      former.restart();
      await it.sleep(5000);
      const second = await join(it, two);
      expect(await checksOf(it, second)).toEqual(['two']);
      expect(await end(it, two, ofOne, ROLLBACK)).toBe(NO_PERMISSION);
      expect(await end(it, two, ofTwo, ROLLBACK)).toBe(SUCCESS);
      expect(await checksOf(it, await join(it, one), second)).toEqual(['one', '']);
      expect(await end(it, one, ofOne, COMMIT)).toBe(SUCCESS);
      await it.sleep(100);
      const store = it.masterBroker.store;
      const last = decodeRecord(store.findRecord(store.topic(TOPIC).queue(0).lastRecord) as Buffer);
      expect(last.body.toString()).toBe('one');
      expect(last.properties.toString()).not.toContain('GANTRY_OWNER');
    }),
);

test.each(['disabled', 'deleted'])('the transactions of a %s user pass to its tenant', (how) =>
  withClosedCluster(OPTIONS, async (it) => {
    const [shop, bank] = [await it.addTenant('shop'), await it.addTenant('bank')];
    await it.users.putGrant(it.master, { tenant: 'bank', topic: TOPIC, actions: ['Pub'] });
    const old = await it.addUser('old', `Allow Pub Topic:${TOPIC}`);
    await it.users.updateUser(it.master, 'old', { tenant: 'bank' });
    const half = await begin(it, old);
    const lists = [await join(it, shop), await join(it, bank)];
    expect(await checksOf(it, ...lists)).toEqual(['', '']);
    if (how === 'deleted') await it.users.deleteUser(it.master, 'old');
    else await it.users.updateUser(it.master, 'old', { userStatus: 'disable' });
    expect(await checksOf(it, ...lists)).toEqual(['', 'old']);
    expect(await end(it, shop, half, COMMIT)).toBe(NO_PERMISSION);
    expect(await end(it, bank, half, COMMIT)).toBe(SUCCESS);
  }),
);

test('a reply leaves its tenant only along a grant, whoever has used the client id first', () =>
  withClosedCluster({}, async (it) => {
    const [shop, bank] = [await it.addTenant('shop'), await it.addTenant('bank')];
    const topic = 'DefaultCluster_REPLY_TOPIC';
    for (const tenant of ['shop', 'bank']) {
      await it.users.putGrant(it.master, { tenant, topic, actions: ['Pub', 'Sub'] });
    }
    const message = messageOf(it, shop, topic, [['REPLY_TO_CLIENT', 'same']]);
    const reply = () => it.call(shop, { code: SEND_REPLY_MESSAGE_V2.code, ...message });
    const ofBank = await join(it, bank);
    expect((await reply()).remark).toContain('not found');
    await it.users.putGrant(it.master, { tenant: 'bank', topic: TOPIC, actions: ['Pub'] });
    expect((await reply()).code).toBe(SUCCESS);
    const third = await it.addTenant('third');
    await it.users.putGrant(it.master, { tenant: 'shop', topic: 'third', actions: ['Sub'] });
    await join(it, third);
    expect((await reply()).remark).toContain('not found');
    const ofShop = await join(it, shop);
    await reply();
    expect([ofBank.length, ofShop.length]).toEqual([1, 1]);
  }));
