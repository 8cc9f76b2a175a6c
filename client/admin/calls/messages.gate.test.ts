import { expect, test } from 'vitest';
import { withTopic } from '../../../test/fakes/client/topic-t.ts';

test('a part of a queue is read, however many pulls it takes', () =>
  withTopic({}, async ({ brokers, producer, direct }) => {
    for (let count = 0; count < 50; count++) {
      await producer.send({ topic: 'T', body: String(count) });
    }
    const queue = { topic: 'T', brokerName: 'broker-a', queueId: 0 };
    const address = brokers[0].address;
    const read = async (from: number, to: number): Promise<string[]> => {
      const messages = await direct.readMessages(address, queue, { from, to });
      return messages.map(({ body }) => body.toString());
    };
    const all = Array.from({ length: 50 }, (_, place) => String(place));
    expect(await read(0, 50)).toEqual(all);
    expect(await read(3, 45)).toEqual(all.slice(3, 45));
    expect(await read(40, 60)).toEqual(all.slice(40));
    expect(await read(7, 7)).toEqual([]);
  }));

test('messages that would fill the memory are not read at once', () =>
  withTopic({}, async ({ brokers, producer, direct }) => {
    // 17 times 4 MiB, which compression makes small on the way.
    const body = Buffer.alloc(4 * 1_048_576, 'x');
    for (let count = 0; count < 17; count++) await producer.send({ topic: 'T', body });
    const queue = { topic: 'T', brokerName: 'broker-a', queueId: 0 };
    const read = direct.readMessages(brokers[0].address, queue, {
      from: 0,
      to: 17,
    });
    await expect(read).rejects.toThrow('more than 64 MiB in one queue');
  }));
