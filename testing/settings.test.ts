import { expect, test } from 'vitest';
import { entityName } from '../manifest/mod.ts';
import { entitiesOf } from './host/entities.ts';
import type { TestGroup, TestTopic } from './options.ts';
import { settingsOf } from './settings.ts';

test('every field of the options is a field of the manifests', () => {
  const topic: Required<TestTopic> = {
    messageType: 'Normal',
    queues: { read: 2, write: 1 },
    compacted: false,
    idempotent: true,
    retentionHours: 1,
    permission: 'ReadOnly',
    attributes: {},
  };
  const group: Required<TestGroup> = {
    consume: { orderly: true, orderBy: 'Key' },
    retry: { maxTimes: 2, delays: ['1s'] },
    lite: { topic: 'Chats', exclusive: true, wildcard: false },
  };
  const { manifests } = settingsOf(
    { topics: { Big_Orders: topic }, groups: { Billing: group } },
    [],
  );
  const { all } = entitiesOf(manifests);
  expect(all.map(entityName)).toEqual(['Big_Orders', 'Billing']);
  expect(all).toMatchObject([{ spec: topic }, { spec: group }]);
});
