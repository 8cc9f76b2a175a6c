import { expect, test } from 'vitest';
import type { ClusterStatus, PodLine } from '../supervisor/messages.ts';
import { byAddress, withInSync } from './in-sync.ts';

const pod = (address: string, role: string, more: Partial<PodLine> = {}) =>
  ({ address, role, ready: true, group: null, inSync: null, ...more }) as PodLine;

const shop = (...controllers: PodLine[]) =>
  ({
    pods: [
      ...controllers,
      pod('a:1', 'broker', { group: 'g' }),
      pod('b:1', 'broker', { group: 'g' }),
      pod('gone:1', 'broker', { ready: false }),
    ],
  }) as unknown as ClusterStatus;

test('controllers that are ready tell who is in sync, also of brokers that are stopped', async () => {
  const status = shop(pod('c:1', 'controller'), pod('d:1', 'controller', { ready: false }));
  const { pods } = await withInSync(status, (question) => {
    expect(question).toEqual({ controllers: ['c:1'], groups: ['g'] });
    return Promise.resolve(new Map(Object.entries({ 'a:1': true, 'b:1': false, 'gone:1': true })));
  });
  expect(pods.map(({ inSync }) => inSync)).toEqual([null, null, true, false, true]);
});

test('without controllers nobody is asked', async () => {
  const status = shop();
  expect(await withInSync(status, () => Promise.reject(new Error('asked')))).toEqual(status);
});

test('the former id of a replaced disk does not count', () => {
  const ids = (alive: string, dead: string) => [
    { brokerAddress: alive, alive: true },
    { brokerAddress: dead, alive: false },
  ];
  const group = { inSyncReplicas: ids('a:1', 'b:1'), notInSyncReplicas: ids('b:1', 'a:1') };
  expect(Object.fromEntries(byAddress([group]))).toEqual({ 'a:1': true, 'b:1': false });
});
