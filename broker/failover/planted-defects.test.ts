/** Each rule that a broker must keep in its group is broken once. */
import { expect, test } from 'vitest';
import { live } from '../../simulation/scenarios/elected-master.ts';
import {
  brokenBy,
  type Defect,
  replace,
  SEARCH_MS_MAX,
} from '../../simulation/scenarios/planted-defects.ts';
import { MessageStore } from '../../store/mod.ts';
import { Epochs } from '../replication/epochs.ts';
import { Protocol } from '../replication/protocols.ts';
import { Replicas } from '../replication/replicas.ts';
import { ControllerElections } from './elections.ts';
import { SyncStateSet } from './sync-state-set.ts';

const noop = (): void => undefined;
const showEverything = (): Disposable =>
  replace(MessageStore.prototype, 'confirmBy', (confirmBy) => () => {
    confirmBy(() => Number.POSITIVE_INFINITY);
  });

const defects: readonly Defect[] = [
  {
    defect: 'a master does not wait for a replica that it has proposed',
    found: 'replicas in sync have every message that a sender was told is safe',
    seed: 61,
    plant: () => {
      const planted = new DisposableStack();
      for (const name of ['update', 'follow'] as const) {
        planted.use(
          replace(SyncStateSet.prototype, name, (real, set) => (known?: unknown) => {
            real(known as never);
            set.next = [];
          }),
        );
      }
      return planted;
    },
  },
  {
    defect: 'a replica without a connection counts as having everything',
    found: 'replicas in sync have every message that a sender was told is safe',
    seed: 2,
    plant: () =>
      replace(
        Replicas.prototype,
        'endOf',
        (endOf) => (id) => endOf(id) || Number.POSITIVE_INFINITY,
      ),
  },
  {
    defect: 'consumers see what replicas in sync lack',
    found: 'replicas in sync have every message that consumers may see',
    seed: 1,
    plant: showEverything,
  },
  {
    defect: 'a replica reports more than it has',
    found: 'no replica is believed to have more than it ever had',
    seed: 3,
    plant: () =>
      replace(Protocol.prototype, 'report', (report) => (logEnd) => report(logEnd + 500)),
  },
  {
    defect: 'a new master goes on in the epoch of the former one',
    found: 'two masters never have the same epoch',
    seed: 3,
    plant: () =>
      replace(Epochs.prototype, 'begin', (begin, { last }) => (epoch, start) => {
        if (last === undefined) begin(epoch, start);
      }),
  },
  {
    defect: 'consumers see what an election may take back',
    found: 'what consumers may see is written, and is never taken back',
    seed: 3,
    plant: () => {
      const planted = new DisposableStack();
      planted.use(showEverything());
      // Otherwise the broker would refuse the cut.
      planted.use(
        replace(
          ControllerElections.prototype,
          'follow',
          (follow) => (state) => follow({ ...state, lossEpoch: undefined }),
        ),
      );
      return planted;
    },
  },
  {
    defect: 'bytes are sent under the epoch of those before them',
    found: 'replicas in sync have every message that a sender was told is safe',
    seed: 17,
    plant: () => replace(Epochs.prototype, 'endOf', () => () => Number.POSITIVE_INFINITY),
  },
  {
    defect: 'a former master keeps what its successor does not have',
    found: 'all brokers in sync',
    seed: 3,
    plant: () => replace(MessageStore.prototype, 'truncate', () => noop),
  },
];

test.each(defects)(
  'the simulation finds: $defect',
  async (defect) => {
    expect(await brokenBy(defect)).toContain(defect.found);
  },
  SEARCH_MS_MAX,
);

test('the simulation finds: a master does not wait for its replicas', async () => {
  const broken: string[] = [];
  // Other rules may be broken too.
  for (let seed = 1; seed <= 20 && !broken.join().includes('acknowledged'); seed++) {
    broken.push(...(await live(seed, ['allAckInSyncStateSet=false'])).broken);
  }
  expect(broken.join()).toContain('acknowledged');
});
