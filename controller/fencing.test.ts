/** Groups in which some brokers in sync are behind, in every state that an election can meet. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { logStates } from '../protocol/mod.ts';
import { byLevel } from '../test/levels/level.ts';
import { NO_GROUP } from './broker-groups.ts';
import type { BrokerGroup } from './commands.ts';
import { chooseSafely, commandFor, isFencing } from './election-rules.ts';
import { type Heartbeat, heartbeatOf } from './live-brokers.ts';

const CONFIRMED = 100;
const numRuns = byLevel({ quick: 1000, gate: 3000, search: 300_000 });

/** The term of broker 1 has ended. */
function groupOf(size: number, hasServed = true): BrokerGroup {
  const syncStateSet = Array.from({ length: size }, (_, index) => index + 1);
  const replicas = new Map(syncStateSet.map((id) => [id, { address: `b${id}`, checkCode: '' }]));
  const requiredCopies = (size >> 1) + 1;
  const copies = { requiredCopies, laggingMax: size - requiredCopies };
  const eligible = hasServed ? [] : syncStateSet.splice(1);
  const safety = { ...copies, eligible, lossEpoch: 0, isBlank: false, syncStateSetEpoch: 0 };
  const term = { lastMasterId: 1, masterEpoch: 4 };
  return { ...NO_GROUP, ...term, brokerName: 'g', replicas, syncStateSet, safety };
}

function broker(brokerId: number, maxOffset: number, more: Partial<Heartbeat> = {}): Heartbeat {
  const names = { clusterName: '', brokerName: 'g', brokerAddr: `b${brokerId}`, startId: 's' };
  const log = { epoch: 3, masterEpoch: 4, maxOffset, requiredCopies: 2 };
  return { ...heartbeatOf({ ...names, ...log, brokerId }), ...more };
}

const anyBroker = fc.record({
  lag: fc.nat(2),
  unconfirmed: fc.nat(2),
  lost: fc.nat(4),
  logState: fc.constantFrom(...logStates),
  heard: fc.constantFrom('fenced', 'fenced', 'earlier', 'never'),
});

const anyBrokers = fc.array(anyBroker, { minLength: 3, maxLength: 5 });
const anyGroup = fc.tuple(anyBrokers, fc.boolean()).map(([drawn, hasServed]) => {
  const group = groupOf(drawn.length, hasServed);
  const { laggingMax = 0, requiredCopies = 0 } = group.safety ?? {};
  const brokers = drawn.map(({ heard, lag, logState, lost, unconfirmed }, index) => {
    const written =
      index === 0 ? 2 * Number(hasServed) : unconfirmed - (index <= laggingMax ? 2 * lag : 0);
    const end = CONFIRMED + written - (logState === 'mayLackTail' ? lost : 0);
    const earlier = heard === 'earlier' && { masterEpoch: 3, maxOffset: end - lost };
    return { ...broker(index + 1, end, { logState, requiredCopies, ...earlier }), end, heard };
  });
  const alive = brokers.filter(({ heard }) => heard !== 'never');
  return { group, brokers, alive, requiredCopies, waitedMs: 0 };
});

test('the master has every confirmed record that any broker still has, or is told of the risk', async () => {
  const property = fc.property(anyGroup, (now) => {
    const master = chooseSafely(now);
    if (typeof master === 'string') return;
    const ends = now.brokers.map(({ end }) => Math.min(CONFIRMED, end));
    expect(ends[master.brokerId - 1]).toBe(Math.max(...ends));
    const command = commandFor(now, { master, acceptsLoss: false }, { timestamp: 0 });
    const isTold = 'safety' in command && command.safety.mayLackTail === true;
    expect(isTold || ends[master.brokerId - 1] === CONFIRMED).toBe(true);
  });
  await fc.assert(property, { numRuns });
});

test('a fenced majority with intact logs gets a master', async () => {
  const property = fc.property(anyGroup, (now) => {
    const intact = now.alive.filter((it) => it.heard === 'fenced' && it.logState !== 'mayLackTail');
    expect(intact.length < now.requiredCopies || typeof chooseSafely(now) !== 'string').toBe(true);
  });
  await fc.assert(property, { numRuns });
});

test.each([
  { shorter: 2, steadyMs: 0, waits: true },
  { shorter: 2, steadyMs: 3000, waits: false },
  { shorter: 1, steadyMs: 3000, waits: true },
])('a restarted broker with a shorter log may have an old store: %o', (given) => {
  const alive = [broker(given.shorter, 10, { logState: 'restarted' }), broker(3, 90)];
  const choice = chooseSafely({ ...given, group: groupOf(3), alive, waitedMs: 0 });
  expect(typeof choice === 'string').toBe(given.waits);
});

test('no time of an earlier wait allows an unclean election before the term has ended', () => {
  const ended = { group: groupOf(3), alive: [broker(2, 0)], waitedMs: 60_000 };
  expect(isFencing(ended)).toBe(false);
  expect(isFencing({ ...ended, group: { ...ended.group, masterId: 1 } })).toBe(true);
});
