/** Each model of the whole-life simulation finds a defect that is put into the broker. */
import { expect, test } from 'vitest';
import { MessageStore } from '../../../store/mod.ts';
import { replace } from '../../../test/planted-defects.ts';
import type { FaultName } from '../../../test/simulation/life/faults/faults.ts';
import { liveWholeLife } from '../../../test/simulation/life/life.ts';
import { DelayProgress } from '../../send/delays/delay-progress.ts';
import { QueueLocks } from '../../tables/groups/queue-locks.ts';
import { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import { Intake } from '../intake.ts';

const noop = (): void => undefined;
const SEEDS_MAX = 10;
const features = ['delayed', 'topics and groups', 'locks'] as const;

const defects: readonly (readonly [string, FaultName, RegExp, () => Disposable])[] = [
  [
    'replicas ignore offsets',
    'hand-over',
    /goes back|offset is/,
    () => replace(ConsumerOffsets.prototype, 'setEntry', () => noop),
  ],
  [
    'replicas ignore locks',
    'hand-over',
    /a held lock is granted/,
    () => replace(QueueLocks.prototype, 'setEntry', () => noop),
  ],
  [
    'replicas ignore the progress of delays',
    'master frozen',
    /reminders came again/,
    () => replace(DelayProgress.prototype, 'setEntry', () => noop),
  ],
  [
    'replicas do not align their queues',
    'disk replaced after the retention',
    /end is/,
    () => replace(MessageStore.prototype, 'alignQueues', () => () => true),
  ],
  [
    'senders do not wait for replicas',
    'master cut off from its replicas',
    /is lost|expected/,
    () => replace(Intake.prototype, 'release', (release) => (end) => release(end, end)),
  ],
];

test.each(defects)('the simulation finds: %s', async (_defect, event, found, plant) => {
  using _ = plant();
  let violation: string | undefined;
  for (let seed = 1; seed <= SEEDS_MAX && violation === undefined; seed++) {
    ({ violation } = await liveWholeLife(seed, [event], { features }));
  }
  expect(violation).toMatch(found);
});
