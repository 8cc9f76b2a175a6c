import { expect, test } from 'vitest';
import { BrokerGroups } from './broker-groups.ts';
import type { Cause } from './commands.ts';

const brokerName = 'a';

function electedGroups(cause?: Cause): BrokerGroups {
  const groups = new BrokerGroups();
  for (const brokerId of [1, 2]) {
    const checkCode = `b${brokerId}:10911;1`;
    groups.apply({ kind: 'apply-broker-id', clusterName: 'c', brokerName, brokerId, checkCode });
  }
  const candidates = [{ brokerId: 1, epoch: 0, maxOffset: 0, priority: 0 }];
  const choice = { brokerId: 1, isDesignated: true, mayBeUnclean: true, candidates };
  groups.apply({ kind: 'elect-master', brokerName, ...choice, ...(cause && { cause }) });
  return groups;
}

test('a replica that comes and goes displaces no election, and snapshots keep the history', () => {
  const groups = electedGroups({ timestamp: 0, kind: 'forcedElection' });
  for (let timestamp = 1; timestamp <= 100; timestamp++) {
    const { masterEpoch = 0, syncStateSetEpoch = 0 } = groups.find(brokerName) ?? {};
    const syncStateSet = timestamp % 2 === 1 ? [1, 2] : [1];
    const change = { masterId: 1, masterEpoch, syncStateSet, syncStateSetEpoch, alive: [1, 2] };
    const cause = { timestamp, heard: [1, 2] };
    groups.apply({ kind: 'alter-sync-state-set', brokerName, ...change, cause });
  }
  const copy = new BrokerGroups();
  copy.load(groups.save());
  const history = copy.find(brokerName)?.history ?? [];
  expect(history).toHaveLength(33);
  expect([history[0], ...history.slice(-2)]).toMatchObject([
    { kind: 'forcedElection', brokerId: 1, timestamp: 0 },
    { kind: 'joinedSync', brokerId: 2, timestamp: 99 },
    { kind: 'leftSync', brokerId: 2, reason: 'The replica did not keep up with the master' },
  ]);
});

test('a command of version 0.1, which has no cause, elects without an entry', () => {
  const group = electedGroups().find(brokerName);
  expect([group?.masterId, group?.history]).toEqual([1, undefined]);
});
