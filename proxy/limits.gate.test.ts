/** A proxy whose clients are too many, or do not read. */
import { expect, test } from 'vitest';
import { SharedLimits } from '../network/remoting/mod.ts';
import { brokerRequests } from '../protocol/mod.ts';
import { type Clock, InternalErrors, sleep } from '../runtime/mod.ts';
import { simulated } from '../test/simulation/mod.ts';
import { CallLimit } from './api/call-limit.ts';
import { Clients } from './clients/clients.ts';
import { LargeTopics } from './cluster/large-topics.ts';
import { ReceiptHandleRenewal } from './receiving/receipt-handle-renewal.ts';
import { Relay } from './relay/relay.ts';
import { Session } from './relay/session.ts';

test('the connection with the most clients makes room for those of others', () =>
  simulated(1, ({ clock }) => {
    const refused: unknown[] = [];
    const clients = new Clients({
      clock,
      cluster: { machine: { clock } } as never,
      noteRefusal: (_, { remote }) => refused.push(remote),
      silenceMsMax: 60_000,
      bytesMax: 100_000,
    });
    const touch = (id: string, host: string) =>
      clients.touch({ clientId: id, call: { remote: { host, port: 1 } } } as never);
    for (const id of 'abcdef') touch(id, 'greedy');
    expect(() => touch('g', 'greedy')).toThrow('100000 bytes for all clients');
    touch('good', 'other');
    clients.remove(touch('b', 'greedy'));
    touch('h', 'greedy');
    expect(Array.from(clients.all, ({ id }) => id).join(' ')).toBe('c d e f good h');
    expect(refused).toEqual(['greedy:1', 'greedy:1']);
    clients.close();
    return Promise.resolve();
  }));

test('only topics with large answers are refused, and only while memory is short', () =>
  simulated(1, ({ clock }) => {
    const limits = { clock, connectionsMax: 1, bufferBytesMax: 1, noteRefusal() {} };
    const topics = new LargeTopics(new SharedLimits(limits));
    const ask = (topic: string, isCrowded: boolean) => () =>
      topics.requireRoom(topic, () => !isCrowded);
    topics.noteAnswer('large', Buffer.alloc(2_000_000));
    topics.noteAnswer('large', Buffer.alloc(0));
    expect(ask('large', true)).toThrow('ask again');
    expect(ask('large', false)).not.toThrow();
    expect(ask('other', true)).not.toThrow();
    topics.noteAnswer('large', Buffer.alloc(10));
    expect(ask('large', true)).not.toThrow();
    return Promise.resolve();
  }));

test('while large answers wait for memory, much smaller ones are fetched, and at first those of other topics', () =>
  simulated(1, async ({ clock }) => {
    const limits = { clock, connectionsMax: 1, bufferBytesMax: 1, noteRefusal() {} };
    const topics = new LargeTopics(new SharedLimits(limits));
    const sizes = [200_000, 2_000_000, 4_000_000];
    const fetched = (topic: string) => sizes.filter((bytes) => topics.mayFetch(bytes, [topic]));
    const wait = () => topics.wait(clock, 'slow', 2_000_000);
    const first = wait();
    expect([fetched('slow'), fetched('other')]).toEqual([[200_000], sizes]);
    const many = Array.from({ length: 20 }, wait);
    expect(fetched('other')).toEqual([200_000]);
    await Promise.all([first, ...many]);
    expect(fetched('slow')).toEqual(sizes);
  }));

test('clients that have left make room for new ones', () =>
  simulated(1, async ({ clock }) => {
    const parts = { clock, cluster: { machine: { clock } } as never, noteRefusal: () => undefined };
    const clients = new Clients({ ...parts, silenceMsMax: 60_000, bytesMax: 50_000 });
    const touch = (id: string) =>
      clients.touch({ clientId: id, call: { remote: { host: id, port: 1 } } } as never);
    const calls = Array.from('abc', (id) => {
      const call = { end: () => undefined, onCancel: () => undefined };
      touch(id).attach(call as never, {} as never);
      return call;
    });
    expect(() => touch('d')).toThrow('50000 bytes for all clients');
    calls[1]?.onCancel();
    await sleep(clock, 300);
    touch('d');
    expect(Array.from(clients.all, ({ id }) => id)).toEqual(['a', 'c', 'd']);
    clients.close();
  }));

const never = () => new Promise(() => undefined);

function relayWithoutAnswers(clock: Clock, bytesMax: number, refusals: string[] = []): Relay {
  const cluster = {
    masters: { call: never, requireAddress: never },
    largeTopics: { requireRoom: () => undefined },
    newRemotingOfClient: never,
    internalErrors: { watch: () => undefined },
  };
  const noteRefusal = (limit: string) => refusals.push(limit);
  const parts = { clock, config: {}, cluster, callLog: { record: () => undefined }, noteRefusal };
  return new Relay(parts as never, bytesMax);
}

function relayedClient() {
  const counts = { openRequests: 0, waitingBodyBytes: 0 };
  const remote = { host: 'client', port: 1 };
  return { ...counts, remote, serves: () => true, onClose: never, send: never };
}

test('sends to a broker that hangs leave memory for other brokers, and for modest clients', () =>
  simulated(1, async ({ clock }) => {
    const refusals: string[] = [];
    const relay = relayWithoutAnswers(clock, 256 * 65_536, refusals);
    const takenOf = async (
      n: string,
      sends: number,
      client = relayedClient(),
      bytes = 65_536 - 4096,
    ): Promise<number> => {
      const before = client.openRequests;
      const { code } = brokerRequests.SEND_MESSAGE_V2;
      const send = { code, flag: 0, fields: { n }, body: Buffer.alloc(bytes) };
      for (let count = 0; count < sends; count++) {
        relay.dispatch(send as never, client as never);
        await sleep(clock, 1);
      }
      return client.openRequests - before;
    };
    const flooding = relayedClient();
    expect(await takenOf('hung', 300, flooding)).toBe(192);
    const others: number[] = [];
    for (let count = 0; count < 30; count++) others.push(await takenOf('hung', 9));
    expect([others[0], others.at(-1)]).toEqual([3, 0]);
    expect(await takenOf('hung', 1, relayedClient(), 5)).toBe(1);
    expect(await takenOf('healthy', 32, flooding)).toBe(32);
    expect(new Set(refusals)).toEqual(new Set(['relayedRequests']));
  }));

test('long polls of all remoting clients have a bound, with room for modest clients', () =>
  simulated(1, async ({ clock }) => {
    const relay = relayWithoutAnswers(clock, 200 * 4096);
    const fields = { bname: 'a', topic: 'orders', suspendTimeoutMillis: '15000', sysFlag: '2' };
    const poll = { code: brokerRequests.PULL_MESSAGE.code, flag: 0, fields, body: Buffer.alloc(0) };
    const openAfter = async (polls: number): Promise<number> => {
      const connection = relayedClient();
      for (let count = 0; count < polls; count++) {
        relay.dispatch(poll as never, connection as never);
        await sleep(clock, 1);
      }
      return connection.openRequests;
    };
    expect([await openAfter(1000), await openAfter(20)]).toEqual([300, 20]);
  }));

test('kept heartbeats have a bound, and their memory is free when the client leaves', () => {
  const memory = { freeBytes: 25_000 };
  const onClose: (() => void)[] = [];
  const cluster = { newRemotingOfClient: () => ({ close: () => undefined }) };
  const connection = { onClose: (listener: () => void) => onClose.push(listener) };
  const body = Buffer.from(JSON.stringify({ clientID: 'c' }).padEnd(10_000));
  for (let count = 0; count < 3; count++) {
    const session = new Session(cluster as never, connection as never, memory);
    for (let beat = 0; beat < 2; beat++) {
      session.noteHeartbeat({ body, language: 0, version: 0 } as never);
    }
  }
  expect(memory.freeBytes).toBe(5000);
  for (const listener of onClose) listener();
  expect(memory.freeBytes).toBe(25_000);
});

test('a producer whose messages wait leaves room for those of others', () => {
  const refused: string[] = [];
  const limit = new CallLimit('grpcSends', 10_000, 1e9, (name) => refused.push(name));
  const [stuck, other] = [
    { host: 'stuck', port: 1 },
    { host: 'other', port: 1 },
  ];
  const admitted = Array.from({ length: 7500 + 64 }, () => limit.admit(stuck, 1, 10));
  expect(() => limit.admit(stuck, 1, 10)).toThrow('at most 10000 messages');
  limit.release(limit.admit(other, 64, 640), 64, 640);
  expect(() => limit.admit(other, 65, 650)).toThrow('at most 10000 messages');
  limit.release(admitted.at(-1), 1, 10);
  limit.admit(stuck, 1, 10);
  expect(refused).toEqual(['grpcSends', 'grpcSends']);
});

test('neither one huge batch nor hundreds of small ones keep a single message out', () => {
  for (const count of [10_000, 50, 2]) {
    const limit = new CallLimit('grpcSends', 10_000, 1e9, () => undefined);
    const fill = () => {
      for (let port = 0; port < 10_000; port++) {
        limit.admit({ host: 'batches', port }, count, count);
      }
    };
    expect(fill).toThrow('at most 10000 messages');
    expect(() => limit.admit({ host: 'single', port: 1 }, 1, 1)).not.toThrow();
  }
});

test('a group that never acknowledges leaves room for the push consumers of others', () =>
  simulated(1, async ({ clock }) => {
    const config = { renewSchedulePeriodMillis: 1000, renewAheadTimeMillis: 0 };
    const leases = new ReceiptHandleRenewal(
      { clock, internalErrors: new InternalErrors(console) },
      config as never,
      {} as never,
      () => undefined,
    );
    const handle = { brokerName: 'a', popMs: clock.wallMs(), invisibleMs: 500 };
    const take = (group: string, count: number) => {
      for (let logOffset = 0; logOffset < count; logOffset++) {
        leases.add({} as never, { group, handle, logOffset } as never);
      }
    };
    take('careless', 500_000);
    take('good', 999);
    take('good', 999);
    expect(() => leases.requireRoom('careless')).toThrow('500000 of them in group careless');
    leases.requireRoom('good');
    await sleep(clock, 1100);
    leases.requireRoom('careless');
    leases.close();
  }));
