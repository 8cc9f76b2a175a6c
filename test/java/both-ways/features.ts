/** What `both-ways.test.ts` hands from broker to broker. A new feature of the store gets a row. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { type DecodedRecord, decodeRecords, parseProperties } from '../../../protocol/mod.ts';
import { makeNamed, partsNamed } from '../../processes/named-settings.ts';
import { createTopic, pull, send } from '../pending.ts';
import { servedOf } from '../stores.ts';
import { compaction } from './compaction.ts';
import type { Feature } from './feature.ts';
import { lightQueues, liteTopics } from './light-queues.ts';

const QUERY_MESSAGE = 12;
const UPDATE_BROKER_CONFIG = 25;
const RECALL_MESSAGE = 370;
const POLLING = { timeout: 60_000, interval: 200 };

const keyOf = ({ properties }: DecodedRecord) => parseProperties(properties).get('UNIQ_KEY');

const messages: Feature = {
  name: 'messages and their keys',
  async leave({ address, name: topic, wire }) {
    await createTopic(wire, topic);
    // They fill several files of the log.
    const padding = 'x'.repeat(30_000);
    for (let n = 0; n < 100; n++) await send(wire, topic, { KEYS: `k${n}`, TAGS: 'red', padding });
    const queues = { [`${topic}/0`]: { min: 0, max: 0 } };
    const served = (at: string) => servedOf(at, { messages: [], queues });
    await expect.poll(() => served(address), POLLING).toHaveLength(100);
    const lines = await served(address);
    return async (next) => {
      expect(await served(next.address)).toEqual(lines);
      const fields = { topic, key: 'k99', maxNum: 9, beginTimestamp: 0, endTimestamp: 2 ** 50 };
      const { body } = await next.wire.success({ code: QUERY_MESSAGE, fields });
      expect(new Set([...decodeRecords(body)].map((it) => it.queueOffset))).toEqual(new Set([99]));
    };
  },
};

const settings: Feature = {
  name: 'settings',
  async leave({ address, isJava, name }) {
    await makeNamed(address, name);
    // Offsets are saved from time to time, so a kill may lose them.
    const kept = isJava ? await partsNamed(address, name) : ['topic', 'group'];
    return async (next) => {
      expect(await partsNamed(next.address, name)).toEqual(expect.arrayContaining(kept));
    };
  },
};

const recalls: Feature = {
  name: 'recalls',
  options: { recallMessageEnable: true },
  async leave({ isJava, name: topic, wire }) {
    await createTopic(wire, topic);
    // It needs longer to stop than the messages wait.
    const pause = Buffer.from('timerStopDequeue=true');
    if (isJava) await wire.success({ code: UPDATE_BROKER_CONFIG, body: pause });
    const TIMER_DELIVER_MS = Date.now() + 10_000;
    const { recallHandle = '' } = await send(wire, topic, { TIMER_DELIVER_MS });
    const { transactionId } = await send(wire, topic, { TIMER_DELIVER_MS });
    await wire.success({ code: RECALL_MESSAGE, fields: { topic, recallHandle } });
    return async (next) => {
      const delivered = async () => (await pull(next.wire, topic)).map(keyOf);
      await expect.poll(delivered, POLLING).toContain(transactionId);
      await sleep(500);
      // After a kill, a timed message may be delivered twice.
      const keys = await delivered();
      expect(isJava ? keys : [...new Set(keys)]).toEqual([transactionId]);
    };
  },
};

export const features: readonly Feature[] = [
  messages,
  settings,
  recalls,
  compaction,
  lightQueues,
  liteTopics,
];
