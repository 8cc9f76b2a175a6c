import { expect, test } from 'vitest';
import { BROKER_AT, STORE, withBroker } from '../../test/fakes/broker-world.ts';
import { DirectAdmin } from './direct-admin.ts';

test('tools get all topics and offsets, which come in several pages', () => {
  const names = Array.from({ length: 12_000 }, (_, at) => `topic-${at}`);
  const settings = { readQueueNums: 1, writeQueueNums: 1, perm: 6 };
  const tables = {
    topics: { topicConfigTable: Object.fromEntries(names.map((name) => [name, settings])) },
    consumerOffset: {
      offsetTable: Object.fromEntries(names.map((name) => [`${name}@g`, { 0: 0 }])),
    },
  };
  return withBroker(
    [],
    async ({ ask, runtime }) => {
      const timeouts = { connectTimeoutMs: 60_000, callTimeoutMs: 60_000 };
      await using admin = DirectAdmin.start(runtime, { ...timeouts, connectionsMax: 1 });
      const topics = (await admin.topicConfigs(BROKER_AT, {})).map(({ topic }) => topic);
      const offsets = (await admin.consumerOffsets(BROKER_AT, {})).map(({ topic }) => topic);
      expect([topics.filter((name) => name.startsWith('topic-')), offsets]).toEqual([names, names]);
      const page = await ask('GET_ALL_CONSUMER_OFFSET', { offsetSeq: 5, maxOffsetNum: 2 });
      expect(page.body.toString().match(/topic-\d+/g)).toEqual(['topic-5', 'topic-6']);
    },
    1,
    (disk) => {
      disk.makeFolder(`${STORE}/config`);
      for (const [name, table] of Object.entries(tables)) {
        disk
          .open(`${STORE}/config/${name}.json`, 'create')
          .write(Buffer.from(JSON.stringify(table)), 0);
      }
    },
  );
});
