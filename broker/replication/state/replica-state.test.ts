import { expect, test } from 'vitest';
import { readText, replaceFile } from '../../../runtime/mod.ts';
import type { LogOffset, MessageStore } from '../../../store/mod.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { ReplicaState } from './replica-state.ts';
import { LACKS } from './state-file.ts';

const PATH = '/data/gantry-replica';

function machine(seed = 1) {
  const host = new Simulation(seed).host('a');
  let runtime = host.boot();
  return {
    host,
    disk: () => runtime.disk,
    marker: (name: string) => readText(runtime.disk, `/data/gantry-${name}`),
    leave(markers: Record<string, string>): void {
      for (const [name, text] of Object.entries(markers)) {
        replaceFile(runtime.disk, `/data/gantry-${name}`, text);
      }
    },
    start(after: 'stop' | 'kill' | 'crash' = 'stop', end = 1000): ReplicaState {
      host[after === 'crash' ? 'crash' : 'kill']();
      runtime = host.boot();
      const facts = (() => ({ wasCrash: after !== 'stop' })) as MessageStore['facts'];
      const log = { minOffset: 0 as LogOffset, writtenEnd: end as LogOffset };
      const state = new ReplicaState(runtime, '/data', { facts, ...log });
      state.note({});
      return state;
    },
  };
}

test.each([
  [999, 'mayLackTail'],
  [1000, 'restarted'],
  // RocketMQ has run on the store since.
  [1001, 'restarted'],
])('a log that ended at 1000 at a clean stop, and now at %i, is %s', (end, state) => {
  const one = machine();
  one.start().note({ stoppedAt: 1000 });
  expect(one.start('stop', end).logState).toBe(state);
});

test('a backup and a power cut make a log incomplete until it has caught up, but a kill does not', () => {
  const one = machine();
  expect(one.start('kill').saved.lack).toBe('restored');
  one.start().noteComplete();
  expect(one.start('kill').logState).toBe('restarted');
  one.start('crash').note({ stoppedAt: 1000 });
  expect(one.start().saved.lack).toBe('lost');
});

test.each([
  [[0], { origin: 'async' }],
  [[4096], { origin: 'async' }],
  [[0, 4096], { origin: 'sync', lack: 'restored', acknowledgedEnd: 1000 }],
])('with damage in the copies at %j, the state is %j', (copies, expected) => {
  const one = machine();
  one.start().save({ origin: 'async', stoppedAt: 1000 });
  for (const at of copies) one.host.flipBit(PATH, at + 20);
  expect(one.start().saved).toMatchObject(expected);
});

test.each([undefined, ...LACKS])('a damaged state keeps the rank of a log with lack %s', (lack) => {
  const one = machine();
  const before = one.start();
  before.epochs.begin(3, 0);
  before.save({ lack });
  one.leave({ replica: '' });
  const { logState, rank } = one.start('kill');
  expect([logState, rank]).toEqual(['mayLackTail', before.rank]);
});

test('a damaged state keeps the rank of a log that has left its group', () => {
  const one = machine();
  const before = one.start();
  before.epochs.begin(3, 0);
  before.save({ exit: { epoch: 3, offset: 40 }, lone: { lastEpoch: 3, epoch: 1, end: 30 } });
  one.leave({ replica: '' });
  const { formerRank, rank } = one.start();
  expect([rank.end, formerRank?.end]).toEqual([41, 30]);
});

test('a power cut after a change that is not synced keeps all others', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const one = machine(seed);
    const state = one.start();
    state.save({ promotedAt: 7 });
    state.noteAcknowledged(500);
    expect(one.start('crash').saved).toMatchObject({ promotedAt: 7, lack: 'lost' });
  }
});

test('a full disk takes a change', () => {
  const one = machine();
  const state = one.start();
  state.save({ lack: 'lost' });
  one.host.diskFaults.full = true;
  state.save({ lack: 'tables' });
  expect([one.start().saved.lack, one.marker('rank')]).toEqual(['tables', '']);
});

test('the markers of an earlier version are read once, and then emptied', () => {
  const one = machine();
  one.start().epochs.begin(3, 0);
  const markers = {
    boot: 'tables',
    exit: '{"epoch":3,"offset":40}',
    lone: '{"lastEpoch":3,"epoch":-1,"end":30}',
    loss: 'a-1 50 60',
    origin: 'sync 70',
    acknowledged: '80'.padStart(20, '0'),
  };
  one.leave(markers);
  one.start();
  expect(Object.keys(markers).map(one.marker).join('')).toBe('');
  expect(one.start().saved).toMatchObject({
    lack: 'tables',
    exit: { epoch: 3, offset: 40 },
    lone: { lastEpoch: 3, epoch: -1, end: 30 },
    loss: { logEnd: 50, wallMs: 60 },
    origin: 'sync',
    promotedAt: 70,
    acknowledgedEnd: 80,
  });
});

test('the markers of an earlier version override the state file', () => {
  const one = machine();
  one.start().save({ stoppedAt: 1000, origin: 'sync', promotedAt: 5, acknowledgedEnd: 9 });
  one.leave({ boot: 'lost', origin: 'async' });
  const { bootId } = one.disk();
  expect(one.start().saved).toEqual({ bootId, lack: 'lost', origin: 'async' });
  one.leave({ boot: bootId });
  expect(one.start('kill').logState).toBe('restarted');
});

test('a stop that has synced the log counts only until the next start, also on a full disk', () => {
  const one = machine();
  one.start().note({ stoppedAt: 1000 });
  one.leave({ boot: 'synced 1000' });
  one.host.diskFaults.full = true;
  // A stop with unconfirmed records looks like a crash.
  expect(one.start('crash').logState).toBe('restarted');
  expect(one.start('crash').saved.lack).toBe('lost');
});
