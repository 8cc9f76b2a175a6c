import { expect, test, vi } from 'vitest';
import { formatPerson } from '../../../network/access/mod.ts';
import {
  brokerRequests,
  type Credentials,
  parseOffsetMessageId,
  TOOLS_GROUP,
} from '../../../protocol/mod.ts';
import { ADMIN } from '../../../test/cluster/spec.ts';
import type { ClosedCluster } from '../../../test/fakes/closed-cluster.ts';
import { withClosedCluster } from '../../../test/fakes/closed-cluster.ts';

const FIELDS = {
  topic: 'orders',
  consumerGroup: 'billing',
  queueId: '0',
  queueOffset: '0',
  maxMsgNums: '2',
  sysFlag: '4',
  commitOffset: '0',
  suspendTimeoutMillis: '0',
  subscription: '*',
  subVersion: '0',
};
const OF_TOOLS = { consumerGroup: TOOLS_GROUP };

async function watch(cluster: ClosedCluster) {
  const user = await cluster.addUser('ops', 'Allow All *');
  await cluster.send(ADMIN, 'salaries');
  const sent = await cluster.send(ADMIN, 'orders');
  const spy = vi.spyOn(cluster.simulation.history, 'add');
  return {
    user,
    offset: String(parseOffsetMessageId(sent.fields['msgId'] ?? '').logOffset),
    lines: () => spy.mock.calls.flat().filter((line) => /Allowed (a|more) read/.test(line)),
    ask: (who: Credentials, name: keyof typeof brokerRequests, more = {}, address?: string) =>
      cluster.call(
        who,
        { code: brokerRequests[name].code, fields: { ...FIELDS, ...more } },
        address,
      ),
  };
}

const asPerson = (user: Credentials, name: string) => ({
  ...user,
  person: formatPerson(name, { All: ['*'] }),
});

test('reads of tools and people are logged without bodies, and consuming is not', () =>
  withClosedCluster({}, async (cluster) => {
    const { ask, lines, offset, user } = await watch(cluster);
    const query = { key: 'order-1', maxNum: '1', beginTimestamp: '0', endTimestamp: '1' };
    expect(String((await ask(user, 'PULL_MESSAGE')).body)).toContain('for orders');
    await ask({ ...user, secretKey: 'wrong' }, 'PULL_MESSAGE', OF_TOOLS);
    expect(lines()).toEqual([]);
    await ask(user, 'PULL_MESSAGE', OF_TOOLS);
    await ask(user, 'LITE_PULL_MESSAGE', OF_TOOLS);
    await ask(asPerson(ADMIN, 'kim'), 'PULL_MESSAGE');
    await ask(user, 'VIEW_MESSAGE_BY_ID', { offset, topic: 'decoy' });
    await ask(user, 'QUERY_MESSAGE', query);
    await ask(user, 'PEEK_MESSAGE');
    await ask(user, 'PULL_MESSAGE', { ...OF_TOOLS, bname: 'group' }, 'proxy0:8080');
    expect(lines()).toEqual(
      [
        '"PULL_MESSAGE","user":"ops".*"orders".*queue 0: 0-1',
        'LITE_PULL',
        '"user":"admin","person":"kim"',
        `"orders".*log: ${offset}`,
        '"key":"order-1"',
        'PEEK.*billing',
        '"user":"ops".*"client":',
      ].map((pattern) => expect.stringMatching(pattern)),
    );
    expect(lines().join()).not.toContain('for orders');
  }));

test.each(['its period', 'the broker'])(
  'a flood makes few lines, and a read within it shows when %s ends',
  (ending) =>
    withClosedCluster({}, async (cluster) => {
      const { ask, lines, user } = await watch(cluster);
      for (let at = 0; at < 200; at++) {
        const topic = at === 150 ? 'salaries' : `${at % 9 === 0 ? '%LMQ%' : ''}decoy-${at}`;
        await ask(asPerson(user, `p${at % 5}`), 'PULL_MESSAGE', { topic, queueId: `${at % 150}` });
      }
      if (ending === 'its period') await cluster.sleep(10_000);
      else await cluster.masterBroker.close();
      expect(lines()).toHaveLength(21);
      expect(lines().at(-1)).toMatch(/"ops".*"salaries","reads":1,"offsets":\["queue 0: 0-1"\]/);
      expect(lines().at(-1)?.length).toBeLessThan(2000);
    }),
);
