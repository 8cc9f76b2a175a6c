import { expect, test } from 'vitest';
import type { LogState } from '../protocol/mod.ts';
import { BrokerGroups } from './broker-groups.ts';
import type { BrokerGroup, Command, Replica } from './commands.ts';
import { chooseSafely, commandFor, isOutdated } from './election-rules.ts';
import { type Heartbeat, LiveBrokers } from './live-brokers.ts';
import { StalledMasters } from './master-election.ts';
import { completeReplicas, safetyAfterChange } from './safety.ts';

function broker(brokerId: number, logState: LogState, maxOffset = 100, epoch = 3): Heartbeat {
  const log = { epoch, masterEpoch: epoch, maxOffset, confirmOffset: 0, logState };
  const rest = { priority: 0, timeoutMs: 1000, requiredCopies: 2, isMaster: false };
  return {
    brokerName: 'g',
    brokerId,
    address: `b${brokerId}`,
    startId: `s${brokerId}`,
    clusterName: 'c',
    ...log,
    ...rest,
  };
}

function groupOf(members: number[], eligible: number[]): BrokerGroup {
  const replicas = new Map([1, 2, 3].map((id) => [id, { address: `b${id}`, checkCode: '' }]));
  const safety = {
    eligible,
    requiredCopies: 2,
    lossEpoch: 0,
    isBlank: false,
    syncStateSetEpoch: 7,
  };
  const master = {
    masterId: members[0],
    masterEpoch: 3,
    syncStateSet: members,
    syncStateSetEpoch: 7,
  };
  return { clusterName: 'c', brokerName: 'g', nextBrokerId: 4, replicas, ...master, safety };
}

function chosen(group: BrokerGroup, alive: Heartbeat[], waitedMs = 0): number | 'nobody' {
  const choice = chooseSafely({ group, alive, waitedMs });
  return typeof choice === 'string' ? 'nobody' : choice.brokerId;
}

const all = groupOf([1, 2, 3], []);

test.each<[string, BrokerGroup, Heartbeat[], number | 'nobody']>([
  ['one that has run all the time', all, [broker(2, 'complete')], 2],
  [
    'it, and not a longer log that may have a gap',
    all,
    [broker(1, 'mayLackTail', 200), broker(2, 'complete')],
    2,
  ],
  ['an eligible broker', groupOf([1], [2]), [broker(2, 'complete'), broker(3, 'complete', 200)], 2],
  ['none that left a set that went on', groupOf([1, 2], []), [broker(3, 'complete')], 'nobody'],
  [
    'no restarted broker beside one that was not complete: it may be an old copy',
    groupOf([1, 2], []),
    [broker(1, 'restarted'), broker(3, 'restarted', 0)],
    'nobody',
  ],
  ['no restarted broker alone', all, [broker(1, 'restarted')], 'nobody'],
  [
    'the longer log of two restarted',
    all,
    [broker(1, 'restarted', 50), broker(3, 'mayLackTail')],
    3,
  ],
  [
    'none of two after a power cut',
    all,
    [broker(1, 'mayLackTail'), broker(2, 'mayLackTail')],
    'nobody',
  ],
  [
    'the longest of all after a power cut',
    all,
    [1, 2, 3].map((id) => broker(id, 'mayLackTail', 10 * id)),
    3,
  ],
])('the next master is %s', (_name, group, alive, expected) => {
  expect(chosen(group, alive)).toBe(expected);
});

test('one restarted broker wins if it has all that the master reported when it was left alone', () => {
  let group = groupOf([1, 2], []);
  const live = new LiveBrokers(() => group);
  const master = { ...broker(1, 'complete', 120), confirmOffset: 100, isMaster: true };
  const isElected = (maxOffset: number, epoch = 3): boolean => {
    const alive = [broker(2, 'restarted', maxOffset, epoch), broker(3, 'restarted', 0)];
    const confirmed = live.lastOfStoppedMaster(group);
    return typeof chooseSafely({ group, alive, waitedMs: 0, confirmed }) !== 'string';
  };
  live.onHeartbeat(master, {}, 0);
  expect(isElected(100)).toBe(false);
  const { safety, ...alone } = groupOf([1], [2]);
  const syncStateSetEpoch = 8;
  group = {
    ...alone,
    syncStateSetEpoch,
    ...(safety && { safety: { ...safety, syncStateSetEpoch } }),
  };
  expect(isElected(100)).toBe(false);
  live.onHeartbeat(master, {}, 100);
  expect([isElected(100), isElected(99), isElected(500, 2)]).toEqual([true, false, false]);
});

test('a broker is not waited for if a new store has its address, but if another member has', () => {
  const groups = new BrokerGroups();
  const alive = [broker(1, 'mayLackTail'), broker(2, 'mayLackTail', 200)];
  const place = { clusterName: 'c', brokerName: 'g' };
  const after = (command: Command) => chosen(groups.apply(command) as BrokerGroup, alive);
  groups.load(Buffer.from(JSON.stringify([{ ...all, replicas: [...all.replicas] }])));
  expect(after({ kind: 'apply-broker-id', ...place, brokerId: 4, checkCode: 'b4;1' })).toBe(
    'nobody',
  );
  expect(after({ kind: 'register-broker', ...place, brokerId: 4, address: 'b3' })).toBe('nobody');
  expect(after({ kind: 'apply-broker-id', ...place, brokerId: 5, checkCode: 'b3;1' })).toBe(2);
  expect(after({ kind: 'register-broker', ...place, brokerId: 3, address: 'b9' })).toBe('nobody');
});

/** Controllers without a history, and brokers that came with these logs. */
function unknownGroup(alive: readonly Heartbeat[]): BrokerGroup {
  const { safety: _, ...known } = groupOf([], []);
  const replicas = alive.map(({ address, brokerId, epoch, maxOffset }): [number, Replica] => {
    const earlierLog = maxOffset > 0 ? { epoch, maxOffset } : undefined;
    return [brokerId, { address, checkCode: '', earlierLog }];
  });
  return { ...known, masterEpoch: 0, replicas: new Map(replicas) };
}

function commandOf(
  group: BrokerGroup,
  alive: Heartbeat[],
  master: Heartbeat,
): Command<'elect-master'> {
  return commandFor(
    { group, alive, waitedMs: 0 },
    { master, acceptsLoss: false },
    { timestamp: 0 },
  );
}

test('controllers without a history wait for a majority of the logs, and skip epochs', () => {
  const [older, newer] = [broker(1, 'restarted', 900, 2), broker(2, 'restarted', 500, 3)];
  const group = unknownGroup([older, newer]);
  expect(chosen(group, [older], 5000)).toBe('nobody');
  expect(chosen(group, [older, newer])).toBe(2);
  const { candidates, safety } = commandOf(group, [older, newer], newer);
  expect([candidates[0]?.epoch, safety?.lossEpoch, safety?.isBlank]).toEqual([1003, 0, false]);
});

test('a single log wins after a while, or among empty brokers, until a better one comes', () => {
  const [older, newer] = [broker(1, 'restarted', 900, 2), broker(2, 'restarted', 500, 3)];
  const empty = [2, 3].map((id) => broker(id, 'restarted', 0, -1));
  expect(chosen(unknownGroup([older, ...empty]), [older, ...empty])).toBe(1);
  expect(chosen(unknownGroup([older]), [older], 10_000)).toBe(1);
  expect(commandOf(unknownGroup([older]), [older], older).safety?.isBlank).toBe(true);
  const elected = { ...older, epoch: 1003, isMaster: true };
  expect(chosen(unknownGroup([older, newer]), [elected, newer])).toBe(2);
});

test('a log that may lack its tail does not show that no better one can come', () => {
  const [stale, cut] = [broker(1, 'restarted'), broker(2, 'mayLackTail')];
  expect(commandOf(unknownGroup([stale, cut]), [stale, cut], stale).safety?.isBlank).toBe(true);
});

test('an empty master loses against a log of the same epoch', () => {
  const empty = { ...broker(1, 'complete', 0, 1), isMaster: true };
  const alive = [empty, broker(2, 'restarted', 500, 1), broker(3, 'restarted', 400, 1)];
  expect(chosen(unknownGroup(alive), alive)).toBe(2);
});

test('brokers stay eligible until the set is large enough again', () => {
  expect(safetyAfterChange(all, [1, 2], 2).eligible).toEqual([]);
  expect(safetyAfterChange(all, [1], 2).eligible).toEqual([2, 3]);
  expect(safetyAfterChange(groupOf([1], [2, 3]), [1, 3], 2).eligible).toEqual([]);
  expect(safetyAfterChange(groupOf([1], [2, 3]), [1], 1).eligible).toEqual([]);
});

test('a controller that ignores the new fields of an election has the same master', () => {
  const master = broker(2, 'complete');
  const group = groupOf([1], [2, 3]);
  const { safety, ...older } = commandOf(group, [master], master);
  const [withSafety, without] = [{ ...older, ...(safety && { safety }) }, older].map((command) => {
    const groups = new BrokerGroups();
    groups.load(Buffer.from(JSON.stringify([{ ...group, replicas: [...group.replicas] }])));
    return groups.apply(command) as BrokerGroup;
  }) as [BrokerGroup, BrokerGroup];
  expect({ ...withSafety, safety: undefined }).toEqual({ ...without, safety: undefined });
  expect([completeReplicas(withSafety), completeReplicas(without)]).toEqual([[2, 1, 3], [2]]);
});

test('a master without replicas is replaced by each eligible broker in turn, ever more slowly', () => {
  const stalled = new StalledMasters();
  const alive = [1, 2, 3].map((id) => broker(id, 'complete'));
  const elections: [number, number][] = [];
  let group = groupOf([1], [2, 3]);
  for (let nowMs = 0; nowMs < 6000; nowMs += 50) {
    const next = stalled.findSuccessor(group, alive, nowMs)?.brokerId;
    if (next === undefined) continue;
    elections.push([next, nowMs]);
    group = groupOf(
      [next],
      [1, 2, 3].filter((id) => id !== next),
    );
  }
  expect(elections).toEqual([
    [2, 750],
    [3, 2300],
    [1, 5350],
  ]);
  const restarted = [alive[0] as Heartbeat, broker(2, 'restarted', 50), broker(3, 'restarted')];
  stalled.findSuccessor(groupOf([1], [2, 3]), restarted, 6000);
  expect(stalled.findSuccessor(groupOf([1], [2, 3]), restarted, 40_000)?.brokerId).toBe(3);
  // The others are too few to serve.
  expect(stalled.findSuccessor(group, alive.slice(0, 2), 60_000)).toBeUndefined();
});

test('a broker that is late again and again gets more time', () => {
  const live = new LiveBrokers(() => all);
  let expiries = 0;
  for (let nowMs = 0; nowMs < 30_000; nowMs += 100) {
    if (nowMs % 1500 === 0) live.onHeartbeat(broker(1, 'complete'), {}, nowMs);
    expiries += live.expire(nowMs).length;
  }
  expect(expiries).toBe(2);
});

test('the other brokers of its group get more time too', () => {
  const live = new LiveBrokers(() => all);
  const expired: number[] = [];
  for (let nowMs = 0; nowMs < 30_000; nowMs += 100) {
    // One after another is late.
    const late = 1 + (Math.floor(nowMs / 1500) % 3);
    for (const id of [1, 2, 3]) {
      if (id !== late || nowMs % 1500 === 0) live.onHeartbeat(broker(id, 'complete'), {}, nowMs);
    }
    expired.push(...live.expire(nowMs).map(({ brokerId }) => brokerId));
  }
  expect(expired).toEqual([1, 2]);
});

test('a master that has lost its replicas is replaced sooner than one that has just been elected', () => {
  const stalled = new StalledMasters();
  const alive = [1, 2, 3].map((id) => broker(id, 'complete'));
  stalled.findSuccessor(all, alive, 0);
  stalled.findSuccessor(groupOf([1], [2, 3]), alive, 2000);
  expect(stalled.findSuccessor(groupOf([1], [2, 3]), alive, 2300)?.brokerId).toBe(2);
});

test.each<[string, Heartbeat[], number, number | 'nobody']>([
  ['wins among equal logs', [broker(1, 'restarted'), broker(3, 'restarted')], 0, 3],
  ['loses against a longer log', [broker(1, 'restarted', 200), broker(3, 'mayLackTail')], 0, 1],
  [
    'is awaited by restarted brokers',
    [broker(1, 'restarted'), broker(2, 'restarted')],
    0,
    'nobody',
  ],
  ['is awaited for ten seconds', [broker(1, 'restarted'), broker(2, 'restarted')], 10_000, 1],
  ['is not awaited by a broker that has run all the time', [broker(1, 'complete')], 0, 1],
])('a last master that did not wait for its replicas %s', (_, alive, waitedMs, expected) => {
  // A controller of version 0.1 changes the set without its safety record.
  const group = { ...all, masterId: undefined, lastMasterId: 3, syncStateSetEpoch: 8 };
  expect(chosen(group, alive, waitedMs)).toBe(expected);
});

test('a store that remembers a set epoch of former controllers does not disprove these', () => {
  const replicas = new Map([...all.replicas].map(([id, it]) => [id, { ...it, startId: `s${id}` }]));
  const disproves = (seenMasterEpoch: number): boolean => {
    const alive = [{ ...broker(2, 'restarted', 100, 2), seenMasterEpoch, seenSetEpoch: 50 }];
    return isOutdated({ group: { ...all, replicas }, alive, waitedMs: 0 });
  };
  expect([2, 3, 4].map(disproves)).toEqual([false, true, true]);
});
