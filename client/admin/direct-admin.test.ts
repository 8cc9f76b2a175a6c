import { expect, test } from 'vitest';
import { dispatcher, RemotingServer } from '../../network/remoting/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { singleBrokers } from '../../test/simulation/clusters/specs.ts';
import { simulated } from '../../test/simulation/mod.ts';
import * as groups from './calls/groups.ts';
import * as messages from './calls/messages.ts';
import * as servers from './calls/servers.ts';
import * as topics from './calls/topics.ts';
import * as users from './calls/users.ts';
import { DirectAdmin, MemberQuestions } from './direct-admin.ts';
import { isOwnGroup, topicKind } from './name-kinds.ts';

const LIMITS = { connectTimeoutMs: 1000, callTimeoutMs: 2000, connectionsMax: 2 };

test('asks the process at an address, with no name server in between', () =>
  SimulatedCluster.run({ ...singleBrokers(1), nameServers: 0 }, async ({ runtime }) => {
    await using admin = DirectAdmin.start(runtime, LIMITS);
    expect((await admin.runtimeInfo('broker-a0:10911', {})).get('brokerVersionDesc')).toBe(
      'V5_3_3',
    );
    await expect(admin.runtimeInfo('broker-a0:9', {})).rejects.toMatchObject({
      name: 'NetworkError',
    });
  }));

test('a call has the limits of its last object argument, or else those of `within`', () =>
  simulated(2, async (runtime) => {
    const slowly = async () => {
      await sleep(runtime.clock, 1000);
      return {};
    };
    const handlers = {
      DELETE_SUBSCRIPTIONGROUP: slowly,
      GET_SITE_STATUS: slowly,
      UPDATE_BROKER_CONFIG: slowly,
    };
    await using _broker = await RemotingServer.listen(
      runtime,
      { address: { host: '127.0.0.1', port: 10_911 } },
      { dispatcher: dispatcher(runtime, brokerRequests, handlers) },
    );
    const at = '127.0.0.1:10911';
    await using admin = DirectAdmin.start(runtime, LIMITS);
    const [hasty, late] = [admin.within({ timeoutMs: 10 }), { code: 'TimedOut' }];
    await expect(
      admin.deleteGroup(at, 'g', { keepOffsets: true, timeoutMs: 10 }),
    ).rejects.toMatchObject(late);
    await expect(hasty.deleteGroup(at, 'g')).rejects.toMatchObject(late);
    await expect(hasty.site.findStatus(at)).rejects.toMatchObject(late);
    await hasty.site.findStatus(at, { timeoutMs: 2000 });
    await admin.updateBrokerConfig(at, { signal: 'x', timeoutMs: '10' });
    const signal = AbortSignal.abort(new Error('stopped'));
    await expect(admin.site.findStatus(at, { signal })).rejects.toThrow('stopped');
    await expect(
      admin.within({ signal }).deleteGroup(at, 'g', { timeoutMs: 2000 }),
    ).rejects.toThrow('stopped');
  }));

test('no two files of calls have a function of the same name', () => {
  const names = [groups, messages, servers, topics, users].flatMap((calls) => Object.keys(calls));
  expect(names.filter((name, place) => names.indexOf(name) !== place)).toEqual([]);
});

test.each([
  ['orders', 'user'],
  ['%RETRY%g', 'retry'],
  ['%DLQ%g', 'deadLetter'],
  ['rmq_sys_wheel_timer', 'system'],
  ['broker-a', 'system'],
])('topic %s is a %s topic', (topic, kind) => {
  expect(topicKind(topic, ['broker-a'])).toBe(kind);
});

test('groups that every broker has are its own', () => {
  expect([isOwnGroup('TOOLS_CONSUMER'), isOwnGroup('GID_billing')]).toEqual([true, false]);
});

test('a client gets its next question after the last has ended, and equal ones only once', async () => {
  const questions = new MemberQuestions<string>();
  const asked: string[] = [];
  const slow = Promise.withResolvers<string>();
  const ask = (clientId: string, question: string, answer = Promise.resolve(question)) =>
    questions.ask(clientId, question, () => {
      asked.push(`${clientId} ${question}`);
      return answer;
    });
  const first = ask('a', 'one', slow.promise);
  const waiting = Promise.all([ask('a', 'two'), ask('a', 'two')]);
  await ask('b', 'one');
  expect(asked).toEqual(['a one', 'b one']);
  slow.reject(new Error('no answer'));
  await expect(first).rejects.toThrow('no answer');
  expect(await waiting).toEqual(['two', 'two']);
  await ask('a', 'two');
  expect(asked).toEqual(['a one', 'b one', 'a two', 'a two']);
});
