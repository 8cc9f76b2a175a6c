/** Light queues and lite topics, each with messages and the offset of a group. */
import { expect } from 'vitest';
import { decodeRecords, parseProperties } from '../../../protocol/mod.ts';
import type { Wire } from '../../processes/wire.ts';
import { createLiteTopic, popLite, subscribeLite } from '../lite.ts';
import { createTopic, pull, send } from '../pending.ts';
import type { Feature } from './feature.ts';

const QUERY_CONSUMER_OFFSET = 14;
const UPDATE_CONSUMER_OFFSET = 15;
const ACK_MESSAGE = 200_051;
const POLLING = { timeout: 60_000, interval: 200 };

export const LIGHT_QUEUES = { enableLmq: true, enableMultiDispatch: true };

/** The key of each message, and its offsets in all its light queues. */
export async function readLightQueue(wire: Wire, queue: string): Promise<string[]> {
  return (await pull(wire, queue)).map(({ properties }) => {
    const parsed = parseProperties(properties);
    return `${parsed.get('KEYS')} at ${parsed.get('INNER_MULTI_QUEUE_OFFSET')}`;
  });
}

export const lightQueues: Feature = {
  name: 'light queues',
  options: LIGHT_QUEUES,
  needsStop: true,
  async leave({ name, wire }) {
    const [shared, own] = ['%LMQ%shared', `%LMQ%${name}`];
    const expected = await readLightQueue(wire, shared);
    await createTopic(wire, name);
    for (let n = 0; n < 3; n++) {
      await send(wire, name, { KEYS: `${name}-${n}`, INNER_MULTI_DISPATCH: `${shared},${own}` });
      expected.push(`${name}-${n} at ${expected.length},${n}`);
    }
    await expect.poll(() => readLightQueue(wire, shared), POLLING).toEqual(expected);
    // RocketMQ keeps the offsets of these two kinds of groups apart.
    const places = ['reader', '%LMQ%reader'].map((consumerGroup) => ({
      consumerGroup,
      topic: own,
      queueId: 0,
    }));
    for (const place of places) {
      await wire.success({ code: UPDATE_CONSUMER_OFFSET, fields: { ...place, commitOffset: 2 } });
    }
    return async (next) => {
      expect(await readLightQueue(next.wire, shared)).toEqual(expected);
      expect(await readLightQueue(next.wire, own)).toEqual(expected.slice(-3));
      for (const fields of places) {
        const answer = await next.wire.success({ code: QUERY_CONSUMER_OFFSET, fields });
        expect(answer.fields['offset']).toBe('2');
      }
    };
  },
};

/** Each broker consumes the message that the one before has left, and leaves one itself. */
export const liteTopics: Feature = {
  name: 'a lite topic',
  isNewer: true,
  options: LIGHT_QUEUES,
  needsStop: true,
  async leave({ name, wire }) {
    await createLiteTopic(wire, PARENT);
    await subscribeLite(wire, PARENT, 'chat');
    await send(wire, PARENT, { KEYS: `${name}-read`, __LITE_TOPIC: 'chat' });
    await consumeOnly(wire, `${name}-read`);
    await send(wire, PARENT, { KEYS: `${name}-left`, __LITE_TOPIC: 'chat' });
    return async (next) => {
      await subscribeLite(next.wire, PARENT, 'chat');
      await consumeOnly(next.wire, `${name}-left`);
    };
  },
};

const PARENT = 'Chats';

async function consumeOnly(wire: Wire, key: string): Promise<void> {
  const { body, fields } = await popLite(wire, PARENT);
  const popped = [...decodeRecords(body)].map(({ properties }) => parseProperties(properties));
  expect(popped.map((properties) => properties.get('KEYS'))).toEqual([key]);
  const offset = popped[0]?.get('INNER_MULTI_QUEUE_OFFSET') ?? '';
  const extraInfo = `${offset} ${fields['popTime']} 60000 999 0 broker-a 0 ${offset}`;
  const place = { consumerGroup: PARENT, topic: PARENT, liteTopic: 'chat', queueId: 0 };
  await wire.success({ code: ACK_MESSAGE, fields: { ...place, offset, extraInfo } });
}
