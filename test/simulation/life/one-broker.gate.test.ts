/** Lives with one broker: all features under repeated crashes, and defects that such a life must find. */
import { expect, test } from 'vitest';
import { replace } from '../../planted-defects.ts';
import { Host } from '../host.ts';
import { seeds } from '../seeds.ts';
import { Cluster } from './cluster.ts';
import type { FaultName } from './faults/faults.ts';
import { oneBrokerFaults } from './faults/one-broker.ts';
import type { FeatureName } from './features.ts';
import { GroupClient } from './group-client.ts';
import { liveWholeLife } from './life.ts';

const POWER_CUTS = 'power cut again and again, with synced sends';
const KINDS: readonly FeatureName[] = [
  'batches',
  'delayed',
  'timed',
  'recalled',
  'idempotent',
  'filtered and sent back',
  'batch queue',
  'static topic',
  'fate of refusals',
  'transactions',
  'POP',
];

const live = (seed: number, fault: FaultName, features = KINDS) =>
  liveWholeLife(seed, [fault], { mode: 'single', features });

test.each(Object.keys(oneBrokerFaults) as FaultName[])(
  '%s: each kind of message becomes what was promised',
  async (fault) => {
    for (const seed of seeds({ quick: 1, gate: 2, search: 300 })) {
      expect((await live(seed, fault)).violation, `seed ${seed}`).toBeUndefined();
    }
  },
);

test('one seed, one history', async () => {
  const [first, second] = [await live(1, POWER_CUTS), await live(1, POWER_CUTS)];
  expect(second.fingerprint).toBe(first.fingerprint);
});

const defects: readonly (readonly [string, FeatureName, RegExp, () => Disposable])[] = [
  [
    'sends do not wait for the disk',
    'plain',
    /is lost/,
    () => withSetting('flushDiskType=ASYNC_FLUSH'),
  ],
  [
    'the disk does not sync',
    'plain',
    /is lost|Cannot open .*commitlog/,
    () =>
      replace(Host.prototype, 'start', (start, host) => (main) => {
        // The first process has made the folders and the topics.
        host.diskFaults.syncsNothing = host.lives > 0;
        start(main);
      }),
  ],
  [
    'a topic is not idempotent',
    'idempotent',
    /invoices/,
    () =>
      replace(
        GroupClient.prototype,
        'createTopic',
        (create) => (topic, _, queues) => create(topic, '', queues),
      ),
  ],
  ['a delay is too short', 'delayed', /before its time/, () => withSetting('messageDelayLevel=0s')],
  [
    'a recall does nothing',
    'recalled',
    /although it was recalled/,
    () =>
      replace(
        GroupClient.prototype,
        'ask',
        (ask) => (name, fields, body) =>
          name === 'RECALL_MESSAGE' ? ask('GET_BROKER_CONFIG', {}) : ask(name, fields, body),
      ),
  ],
];

test.each(defects)('a life finds: %s', async (...[, feature, found, plant]) => {
  using _ = plant();
  let violation: string | undefined;
  for (let seed = 1; seed <= 6 && !found.test(violation ?? ''); seed++) {
    ({ violation } = await live(seed, POWER_CUTS, [feature]));
  }
  expect(violation).toMatch(found);
});

function withSetting(line: string): Disposable {
  return replace(Cluster.prototype, 'programOf', (programOf) => (host) => programOf(host, [line]));
}
