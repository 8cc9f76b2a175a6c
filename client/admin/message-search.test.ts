import { describe, expect, test } from 'vitest';
import { encodeRecord } from '../../protocol/mod.ts';
import { storeAs, type TopicT, withTopic } from '../../test/fakes/client/topic-t.ts';
import type { SendResult } from '../messages/message.ts';
import { MessageSearch } from './message-search.ts';

interface World extends TopicT {
  readonly search: MessageSearch;
  /** The message that the tests search for. It is on the first broker. */
  readonly sent: SendResult;
}

function world(body: (world: World) => Promise<void>): Promise<void> {
  return withTopic({ brokers: 2 }, async (it) => {
    const { nameServers, producer, runtime } = it;
    const [queue] = await producer.queues('T');
    await producer.send({ topic: 'T', body: 'other', keys: 'other' }, { queue });
    const sent = await producer.send({ topic: 'T', body: 'sought', keys: ['a', 'b'] }, { queue });
    await using search = MessageSearch.start(runtime, { nameServers });
    await body({ ...it, search, sent });
  });
}

const bodies = (messages: readonly { readonly body: Buffer }[]): string[] =>
  messages.map(({ body }) => body.toString());

test('a message is found by any of its keys, and by nothing that only has its hash', () =>
  world(async ({ brokers, search, stored, tap }) => {
    expect(await search.findByKey({ topic: 'T', key: 'none' })).toEqual([]);
    // An index that has only hashes may give other messages too.
    const found = stored().flatMap((message) => [message, { ...message, topic: 'SameHash' }]);
    const body = Buffer.concat(found.map((message) => encodeRecord(message)));
    const fields = { indexLastUpdateTimestamp: '0', indexLastUpdatePhyoffset: '0' };
    tap.answer(brokers[0], ['QUERY_MESSAGE'], () => ({ code: 0, fields, body }));
    for (const key of ['a', 'b']) {
      expect(bodies(await search.findByKey({ topic: 'T', key }))).toEqual(['sought']);
    }
    expect(await search.findByKey({ topic: 'T', key: 'c' })).toEqual([]);
  }));

test("a message is found by its producer's id and by its broker's", () =>
  world(async ({ search, sent }) => {
    expect(bodies(await search.findById('T', sent.messageId))).toEqual(['sought']);
    const found = await search.findByOffsetId(sent.offsetMessageId);
    expect(found).toMatchObject({
      messageId: sent.messageId,
      offsetMessageId: sent.offsetMessageId,
      brokerName: sent.queue.brokerName,
    });
    const gone = `${sent.offsetMessageId.slice(0, 16)}00000000FFFFFFFF`;
    expect(await search.findByOffsetId(gone)).toBeUndefined();
  }));

describe('a message whose id names an address', () => {
  test('that no broker has now is found by asking all of them', () =>
    world(async (it) => {
      const id = await storeAs(it, it.brokers[0], '10.0.0.77');
      expect(await it.search.findByOffsetId(id.toLowerCase())).toMatchObject({
        offsetMessageId: id,
        body: Buffer.from('moved'),
      });
    }));

  test('that another broker has now is found where it is', () =>
    world(async (it) => {
      const [holder, other] = it.brokers;
      const id = await storeAs(it, holder, other.host.address);
      expect((await it.search.findByOffsetId(id))?.brokerName).toBe('broker-a');
    }));

  test('is not called missing while a broker cannot be asked', () =>
    world(async (it) => {
      const id = await storeAs(it, it.brokers[0], '10.0.0.77');
      await it.cluster.killUnnoticed(it.brokers[1]);
      expect(await it.search.findByOffsetId(id)).toMatchObject({ offsetMessageId: id });
      await it.cluster.killUnnoticed(it.brokers[0]);
      await expect(it.search.findByOffsetId(id)).rejects.toThrow(/Cannot connect/);
    }));
});

test('another message at the same offset is not what was sought', () =>
  world(async (it) => {
    const id = await storeAs(it, it.brokers[0], '10.0.0.77');
    const ofThisAddress = it.sent.offsetMessageId.slice(0, 16) + id.slice(16);
    expect(await it.search.findByOffsetId(ofThisAddress)).toBeUndefined();
    expect(await it.search.findByOffsetId(it.sent.messageId)).toBeUndefined();
  }));

test('what is no id is refused', () =>
  world(async ({ search }) => {
    const unreadable = search.findByOffsetId('nonsense');
    await expect(unreadable).rejects.toMatchObject({ name: 'InvalidParameter' });
  }));

test('bytes in which no message begins are no message', () =>
  world(async ({ brokers, search, sent, tap }) => {
    // Java brokers answer with the bytes at any offset.
    const garbage = { code: 0, body: Buffer.alloc(100, 'garbage') };
    tap.answer(brokers[0], ['VIEW_MESSAGE_BY_ID'], () => garbage);
    expect(await search.findByOffsetId(sent.offsetMessageId)).toBeUndefined();
  }));

test('a topic that nobody has is refused', () =>
  world(async ({ search }) => {
    const unknown = search.findByKey({ topic: 'X', key: 'a' });
    await expect(unknown).rejects.toMatchObject({ name: 'TopicNotFound' });
  }));
