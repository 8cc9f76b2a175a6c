import { expect, test } from 'vitest';
import { firstEpochOf, generationOf } from '../../../protocol/bodies/mod.ts';
import { Prng } from '../../../test/simulation/core/prng.ts';
import { decide, type OwnSite, type PeerSite } from './rules.ts';

type State = OwnSite & PeerSite;

const IDLE = { isActive: false, isPrimary: false, isServing: false };
const SERVING = { isActive: true, isPrimary: true, isServing: true };
const EMPTY = { logEpoch: -1, logEnd: 0, isConfirmed: true, pairing: 'paired' } as const;

function act(own: State, peer: State | undefined): State {
  const { action } = decide(own, peer);
  expect(action).not.toBe('yield');
  if (action === 'serve') {
    return { ...own, ...SERVING, logEpoch: own.epoch, logEnd: own.logEnd + 1 };
  }
  const isLonger = action === 'copy' && peer !== undefined && peer.logEnd > own.logEnd;
  return isLonger ? { ...own, logEnd: peer.logEnd, logEpoch: peer.logEpoch } : own;
}

function stepDown(own: State, peer: State | undefined): State {
  const generation = generationOf(own.epoch);
  const mayStepDown = generationOf(peer?.epoch ?? -1) === generation + 1;
  return mayStepDown ? { ...own, ...IDLE, epoch: firstEpochOf(generation + 2) } : own;
}

const restart = (own: State): State => ({ ...own, isActive: false, isServing: false });

test.each([
  ['the primary has stepped down', 1, 0, true],
  ['a person has cancelled a switchover', 2, 0, false],
  ['the group is new', 0, undefined, false],
])(
  'only a switchover is cancelled for too few brokers at the other site: %s',
  (_, ours, written, isBlocked) => {
    const log = written === undefined ? {} : { logEpoch: firstEpochOf(written) + 1, logEnd: 9 };
    const own = { ...EMPTY, ...IDLE, ...log, epoch: firstEpochOf(ours) };
    const peer = { ...own, epoch: firstEpochOf(ours + 1), isConfirmed: false };
    expect(decide(own, peer)).toMatchObject({ action: 'wait', isBlocked });
  },
);

test('without a promotion each record continues the one log, however old the reports are', () => {
  let changes = 0;
  for (let seed = 1; seed <= 50; seed++) {
    const prng = new Prng(seed);
    const east: State[] = [{ ...EMPTY, ...SERVING, epoch: 1 }];
    const west: State[] = [{ ...EMPTY, ...IDLE, epoch: firstEpochOf(1) }];
    for (let step = 0, end = 0; step < 200; step++) {
      const [ours, theirs] = prng.chance(1, 2) ? [east, west] : [west, east];
      const before = ours.at(-1) as State;
      const report = [undefined, theirs.at(-1), theirs.at(-1), prng.pick(theirs)][prng.below(4)];
      const after = prng.pick([act, act, act, stepDown, restart])(before, report);
      ours.push(after);
      if (!after.isServing || after.logEnd === before.logEnd) continue;
      expect(after.logEnd, `seed ${seed}`).toBe(++end);
      if (!before.isPrimary) changes++;
    }
  }
  expect(changes).toBeGreaterThan(100);
});
