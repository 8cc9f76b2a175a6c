/** Tests the rules of `for await` over consumers and readers. */

import { expect, test } from 'vitest';
import { withMessages } from '../../test/fakes/client/topic-t.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import { Reader } from './reader.ts';

test('a message is done when the loop goes on; after break or an error the next loop gets it', () =>
  withMessages('abcd', async (world) => {
    const consumer = await world.consume();
    let seen = '';
    for await (const { body } of consumer) {
      seen += body.toString();
      if (seen === 'ab') break;
    }
    const failing = async () => {
      for await (const { body } of consumer) {
        seen += body.toString();
        if (seen.endsWith('c')) throw new Error('a bug');
      }
    };
    await expect(failing()).rejects.toThrow('a bug');
    await consumer.close();
    expect([seen, await world.committed()]).toEqual(['abbc', [2]]);
    expect(world.handedBack()).toEqual([]);
  }));

test('retry hands a message back, and ack finishes one before break', () =>
  withMessages('abc', async (world) => {
    const consumer = await world.consume();
    for await (const message of consumer) {
      if (message.queueOffset === 0) consumer.retry(message);
      else {
        consumer.ack(message);
        break;
      }
    }
    await consumer.close();
    expect(await world.committed()).toEqual([2]);
    expect(world.handedBack()).toMatchObject([{ offset: '0' }]);
  }));

test('without autoAck, up to `concurrency` messages are open until the application ends them', () =>
  withMessages('abcde', async (world) => {
    const consumer = await world.consume({ concurrency: 3 });
    const open: ReceivedMessage[] = [];
    const loop = (async () => {
      for await (const message of consumer.messages({ autoAck: false })) open.push(message);
    })();
    await world.pass(6000);
    expect([open.length, await world.committed()]).toEqual([3, [0]]);
    for (const message of open.slice(0, 1)) consumer.ack(message);
    await world.pass(6000);
    expect([open.length, await world.committed()]).toEqual([4, [1]]);
    await Promise.all([consumer.close(), loop]);
    expect(await world.committed()).toEqual([1]);
  }));

test('close ends a loop after its current message, and does not hang inside the loop', () =>
  withMessages('abc', async (world) => {
    const first = await world.consume();
    for await (const _message of first) {
      void first.close();
      await world.pass(3000);
    }
    await first.close();
    expect(await world.committed()).toEqual([1]);
    const second = await world.consume();
    for await (const _message of second) await second.close();
    expect(await world.committed()).toEqual([1]);
  }));

test('a signal ends a loop that waits, and the consumer stays open', () =>
  withMessages('ab', async (world) => {
    await using consumer = await world.consume();
    const stop = new AbortController();
    world.runtime.clock.after(1000, () => stop.abort(new Error('enough')));
    const loop = async () => {
      for await (const _message of consumer.messages({ signal: stop.signal }));
    };
    await expect(loop()).rejects.toThrow('enough');
    await world.pass(6000);
    expect(await world.committed()).toEqual([2]);
    await using other = await world.consume({ onMessage: () => undefined });
    expect(() => other.messages()).toThrow('has onMessage');
  }));

test('a reader gives its loop the messages in order, and pulls no faster than the loop', () =>
  withMessages('x'.repeat(70), async ({ tap, runtime, nameServers, brokers, pass }) => {
    const reader = await Reader.start(runtime, { nameServers, topic: 'T', startFrom: 'first' });
    await pass(1000);
    expect(tap.sentTo(brokers[0], ['PULL_MESSAGE'])).toHaveLength(1);
    let next = 0;
    for await (const { queueOffset } of reader) {
      expect(queueOffset).toBe(next++);
      if (next === 70) await reader.close();
    }
    expect(next).toBe(70);
  }));
