/** A user gets nothing of the transactions and the progress of a topic without a rule for it. */
import { expect, test } from 'vitest';
import { type Command, type Credentials, responseCodes } from '../protocol/mod.ts';
import { RemotingClient } from '../remoting/mod.ts';
import { ADMIN, ClosedCluster } from './fakes/closed-cluster.ts';

const { SUCCESS, NO_PERMISSION } = responseCodes;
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

test('only producers that may send to its topic are asked about a transaction', () =>
  ClosedCluster.run(
    { brokers: ['transactionCheckInterval=1000', 'transactionTimeOut=1000'] },
    async (cluster) => {
      const other = await join(cluster, await cluster.addUser('other', 'Allow All Topic:bills'));
      const fields = { ...HALF.fields, g: String(cluster.plain.clock.wallMs()) };
      await cluster.call(ADMIN, { ...HALF, fields });
      await cluster.sleep(4000);
      const shop = await join(
        cluster,
        await cluster.addUser('shop', 'Allow Pub Topic:orders 192.0.2.0/24'),
      );
      await cluster.sleep(3000);
      expect([other.length, shop.length > 0]).toEqual([0, true]);
    },
  ));

test('the topic in a header does not stand for the message or the list that follows it', () =>
  ClosedCluster.run({}, async (cluster) => {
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
