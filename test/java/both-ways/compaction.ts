/** Compacted topics in files so small that both brokers compact them, and fill several. */
import { expect } from 'vitest';
import { decodeRecords, parseProperties } from '../../../protocol/mod.ts';
import type { Wire } from '../../processes/wire.ts';
import { createTopic, send } from '../pending.ts';
import type { Feature } from './feature.ts';

const PULL_MESSAGE = 11;
const POLLING = { timeout: 60_000, interval: 200 };
const TOPIC = 'Compacted';

export const COMPACTING = {
  compactionScheduleInternal: 1000,
  compactionMappedFileSize: 9200,
  compactionCqMappedFileSize: 920,
};

/** Sends 60 values of five keys, and 30 keys that come once. Adds their offsets to `newest`. */
export async function sendKeys(wire: Wire, name: string, newest: Map<string, number>) {
  if (newest.size === 0) await createTopic(wire, TOPIC, '+cleanup.policy=COMPACTION');
  for (let n = 0; n < 90; n++) {
    const KEYS = n % 3 === 0 ? `${name}-${n}` : `hot${n % 5}`;
    newest.set(KEYS, Number((await send(wire, TOPIC, { KEYS }))['queueOffset']));
  }
}

/** Keys and offsets, in the order of the queue. */
async function readKeys(wire: Wire): Promise<[string, number][]> {
  const terms = { consumerGroup: 'reader', topic: TOPIC, queueId: 0, maxMsgNums: 32, sysFlag: 4 };
  const rest = { commitOffset: 0, suspendTimeoutMillis: 0, subscription: '*', subVersion: 0 };
  const found: [string, number][] = [];
  for (let queueOffset = 0; ;) {
    const fields = { ...terms, ...rest, queueOffset };
    const { body, fields: answer } = await wire.call({ code: PULL_MESSAGE, fields });
    for (const record of decodeRecords(body)) {
      found.push([parseProperties(record.properties).get('KEYS') ?? '', record.queueOffset]);
    }
    const next = Number(answer['nextBeginOffset']);
    if (!(next > queueOffset)) return found;
    queueOffset = next;
  }
}

export async function expectKeys(wire: Wire, newest: ReadonlyMap<string, number>): Promise<void> {
  await expect.poll(async () => new Map(await readKeys(wire)), POLLING).toEqual(newest);
}

/**
 * RocketMQ leaves its last file as it is, which has up to 19 messages. Gantry compacts once a third of
 * the queue is new, so each look adds a value.
 */
export async function expectCompacted(wire: Wire, newest: Map<string, number>) {
  await expectKeys(wire, newest);
  const count = async (): Promise<number> => {
    newest.set('hot0', Number((await send(wire, TOPIC, { KEYS: 'hot0' }))['queueOffset']));
    return (await readKeys(wire)).length;
  };
  await expect.poll(count, POLLING).toBeLessThan(newest.size + 30);
  await expectKeys(wire, newest);
}

export const compaction: Feature = {
  name: 'a compacted topic',
  options: COMPACTING,
  async leave({ name, wire }) {
    const newest = new Map(await readKeys(wire));
    await sendKeys(wire, name, newest);
    await expectCompacted(wire, newest);
    await sendKeys(wire, `${name}late`, newest);
    await expectKeys(wire, newest);
    return (next) => expectKeys(next.wire, newest);
  },
};
