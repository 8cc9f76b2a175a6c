import { expect, test } from 'vitest';
import { RemoteRefusal, type TypedRequest } from '../../network/remoting/mod.ts';
import { type Command, responseCodes } from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import { consumerOffsets, deleteGroups } from './calls/groups.ts';
import { replication } from './calls/servers.ts';
import { deleteTopics } from './calls/topics.ts';
import { readMemberState } from './member-state.ts';
import { type Link, Server } from './server.ts';

/** A server that gives one answer to everything, and adds the requests to `seen`. */
function answering(text: string, code = 0, seen: TypedRequest<unknown>[] = []): Server {
  const request: Link['request'] = (_address, row, asked) => {
    seen.push(asked);
    const command = { code, body: Buffer.from(text) } as Command;
    if (code !== 0) return Promise.reject(new RemoteRefusal(asked.what ?? '', command));
    return Promise.resolve({ ...command, remark: '', header: row.response.decode({}), command });
  };
  return new Server({ clock: {} as Clock, request }, 'broker:10911');
}

test('only the answers that a row lists mean "there is none", and only for `find`', async () => {
  const { TOPIC_NOT_EXIST, NO_PERMISSION } = responseCodes;
  const request = ['GET_TOPIC_CONFIG', 'read T', { topic: 'T' }] as const;
  expect(await answering('', TOPIC_NOT_EXIST).find(...request)).toBeUndefined();
  await expect(answering('', TOPIC_NOT_EXIST).ask(...request)).rejects.toThrow('Cannot read T');
  await expect(answering('', NO_PERMISSION).find(...request)).rejects.toThrow(RemoteRefusal);
  await expect(answering('').find(...request)).rejects.toThrow('Cannot read the body');
});

test('a success means "there is none" only without a body', async () => {
  const request = ['AUTH_GET_USER', 'read u', { username: 'u' }] as const;
  expect(await answering('').find(...request)).toBeUndefined();
  expect(await answering('{"username":"u"}').find(...request)).toMatchObject({ username: 'u' });
});

test('the row encodes the body, and its timeout counts unless the caller has one', async () => {
  const seen: TypedRequest<unknown>[] = [];
  const server = answering('', 0, seen);
  await server.send('UPDATE_BROKER_CONFIG', 'change', {}, { key: 'a\nb' });
  await server.send('SWITCH_SITE', 'switch', { generation: 1 });
  await new Server(server.link, '', { timeoutMs: 5 }).send('SWITCH_SITE', 'switch', {
    generation: 1,
  });
  expect(seen.map(({ body, timeoutMs }) => [body?.toString(), timeoutMs])).toEqual([
    ['key=a\\nb\n', undefined],
    [undefined, 8000],
    [undefined, 5],
  ]);
});

test.each([
  { call: deleteTopics, count: 0, length: 1, requests: 1 },
  { call: deleteTopics, count: 1, length: 5_000_000, requests: 1 },
  { call: deleteTopics, count: 200_001, length: 1, requests: 2 },
  { call: deleteGroups, count: 16_000, length: 255, requests: 1 },
  { call: deleteGroups, count: 17_001, length: 255, requests: 2 },
])('a list is split only if it has too many bytes or values: %j', async (row) => {
  const seen: TypedRequest<unknown>[] = [];
  const names = Array.from({ length: row.count }, (_, at) => `${at}`.padStart(row.length, 'n'));
  await row.call(answering('', 0, seen), names);
  const sent = seen.flatMap(({ body }) => {
    const lists = JSON.parse(String(body)) as Record<string, string[]>;
    return lists['topicList'] ?? lists['groupNameList'];
  });
  expect([seen.length, sent.join() === names.join()]).toEqual([row.requests, true]);
});

test('the keys of committed offsets name topic and group', async () => {
  expect(await consumerOffsets(answering('{"offsetTable":{"%RETRY%g@g":{3:7}}}'))).toEqual([
    { topic: '%RETRY%g', group: 'g', queueId: 3, offset: 7 },
  ]);
});

test('the state of a member in Java is understood', async () => {
  const answer = `{"jstack":"main","mqPopTable":{},"mqTable":{{"brokerName":"a","queueId":1,"topic":"T"}:{"cachedMsgCount":2,"commitOffset":5,"droped":false,"lastConsumeTimestamp":17,"lastPullTimestamp":18,"locked":true}},"properties":{"PROP_CONSUMEORDERLY":"true","PROP_CONSUMER_START_TIMESTAMP":"9"},"statusTable":{"T":{"consumeFailedMsgs":3,"consumeFailedTPS":0.5,"consumeOKTPS":1.5,"consumeRT":7.0,"pullRT":0.0,"pullTPS":0.0}},"subscriptionSet":[],"userConsumerInfo":{}}`;
  const member = { group: 'g', clientId: 'c' };
  expect(await readMemberState(answering(answer), member, true)).toEqual({
    startTimestamp: 9,
    subscriptions: [],
    protocol: 'remoting',
    mode: 'push',
    isOrdered: true,
    queues: [
      {
        topic: 'T',
        brokerName: 'a',
        queueId: 1,
        unfinished: 2,
        lastConsumeTimestamp: 17,
        firstOffset: 5,
        inOrderedHandler: 0,
        isDropped: false,
      },
    ],
    work: [{ topic: 'T', consumedPerSecond: 1.5, failedPerSecond: 0.5, failed: 3, handlerMs: 7 }],
    stacks: 'main',
  });
});

test('a master tells of its replicas, a replica of its master', async () => {
  const decode = (text: string) => replication(answering(text));
  const replica = '{"addr":"r:1","diff":7,"inSync":true,"slaveAckOffset":93}';
  expect(
    await decode(`{"master":true,"masterCommitLogMaxOffset":100,"haConnectionInfo":[${replica}]}`),
  ).toEqual({
    isMaster: true,
    master: undefined,
    replicas: [{ address: 'r:1', behindBytes: 7, isInSync: true }],
    logEnd: 100,
  });
  const follower = '{"master":false,"haClientRuntimeInfo":{"masterAddr":"m:1","maxOffset":93}}';
  expect(await decode(follower)).toMatchObject({ isMaster: false, master: 'm:1', logEnd: 93 });
});
