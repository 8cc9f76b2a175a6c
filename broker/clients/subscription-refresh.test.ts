import { expect, test } from 'vitest';
import { answer, RemotingClient } from '../../network/remoting/mod.ts';
import { brokerRequests, clientRequests } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { BROKER_AT, pullHeader, sendHeader, withBroker } from '../../test/fakes/broker-world.ts';
import { plantBug } from '../../test/fakes/planted-bug.ts';
import { MemberMemory } from './member-memory.ts';

const { HEART_BEAT, PULL_MESSAGE } = brokerRequests;
const subscription = (subVersion: number) => ({ topic: 'orders', subString: '*', subVersion });
const json = (value: object): Buffer => Buffer.from(JSON.stringify(value));

test.each([
  ['is served after it was asked', json({ subscriptionSet: [subscription(2)] }), 0],
  ['waits for its heartbeat if its answer is broken', Buffer.from('{'), 25],
])('a consumer with a newer subscription %s', (_name, body, code) =>
  withBroker([], async ({ ask, runtime }) => {
    const asked: number[] = [];
    await using client = new RemotingClient(runtime, {
      onRequest(command, connection) {
        if (command.code !== clientRequests.GET_CONSUMER_RUNNING_INFO.code) return;
        asked.push(command.code);
        answer(command, { code: 0, body }, connection);
      },
    });
    const header = pullHeader({ sysFlag: 0, subVersion: 2 });
    const request = { code: PULL_MESSAGE.code, fields: PULL_MESSAGE.request.encode(header) };
    const pull = async () => (await client.call(BROKER_AT, request)).code;
    const consumer = { groupName: header.consumerGroup, subscriptionDataSet: [subscription(1)] };
    const beat = json({ clientID: 'c', consumerDataSet: [consumer] });
    await ask('SEND_MESSAGE', sendHeader(), Buffer.from('m'));
    await client.call(BROKER_AT, { code: HEART_BEAT.code, body: beat });
    expect(await pull()).toBe(25);
    await sleep(runtime.clock, 100);
    expect([await pull(), asked.length]).toEqual([code, 1]);
  }),
);

const JAVA = { clientIP: '10.0.0.7', instanceName: '12#34', messageModel: 'CLUSTERING' };

test.each([
  ['is a member again', JAVA, [215, 0], ['10.0.0.7@12#34']],
  ['joins the others', { ...JAVA, unitName: 'u' }, [0, 0], ['other', '10.0.0.7@12#34@u']],
  ['waits for its heartbeat if it does not tell its id', {}, [24, 24], []],
  ['waits for its heartbeat if it does not answer', undefined, [24, 24], []],
])('a push consumer on a new connection %s', (_name, properties, codes, members) =>
  withBroker([], async ({ ask, runtime }) => {
    let questions = 0;
    const subscriptionSet = [subscription(1), { ...subscription(1), topic: 'unchecked' }];
    await using client = new RemotingClient(runtime, {
      onRequest(command, connection) {
        if (command.code !== clientRequests.GET_CONSUMER_RUNNING_INFO.code) return;
        questions++;
        const body = json({ properties, subscriptionSet });
        if (properties !== undefined) answer(command, { code: 0, body }, connection);
      },
    });
    const header = pullHeader({ sysFlag: 2, subVersion: 1, suspendTimeoutMillis: 15_000 });
    const request = { code: PULL_MESSAGE.code, fields: PULL_MESSAGE.request.encode(header) };
    const pull = async () => (await client.call(BROKER_AT, request)).code;
    await ask('SEND_MESSAGE', sendHeader(), Buffer.from('m'));
    if (members.length > 1) {
      const consumer = { groupName: header.consumerGroup, subscriptionDataSet: [subscription(1)] };
      await ask('HEART_BEAT', {}, json({ clientID: 'other', consumerDataSet: [consumer] }));
      // Pulls with these terms now take the fast path.
      await ask('PULL_MESSAGE', header);
    }
    expect([await pull(), await pull()]).toEqual(codes);
    await sleep(runtime.clock, 100);
    const list = (await ask('GET_CONSUMER_CONNECTION_LIST', header)).body.toString();
    expect([list.match(/(?<="clientId":")[^"]+/g) ?? [], questions]).toEqual([members, 1]);
    expect(list).not.toContain('unchecked');
  }),
);

test('a bug in reading the answer of a consumer is contained', () =>
  withBroker([], async ({ ask, host, runtime }) => {
    host.onContained = () => undefined;
    await using client = new RemotingClient(runtime, {
      onRequest: (command, connection) => answer(command, { code: 0 }, connection),
    });
    await ask('SEND_MESSAGE', sendHeader(), Buffer.from('m'));
    using _bug = plantBug(MemberMemory.prototype, 'requireSize');
    const fields = PULL_MESSAGE.request.encode(pullHeader({ sysFlag: 2 }));
    const { code } = await client.call(BROKER_AT, { code: PULL_MESSAGE.code, fields });
    expect([code, runtime.internalErrors.count]).toEqual([24, 1]);
  }));
