import { expect, test } from 'vitest';
import type { BrokerSetStatus } from '../../../manifest/mod.ts';
import { type Group, reconciled } from './fixtures/replicated.ts';
import { eventsOf } from './status.ts';

const statusOf = (group: Group) => reconciled([group]).status;
const said = (before: BrokerSetStatus | undefined, after: BrokerSetStatus) =>
  eventsOf(before, after).map(({ reason, message }) => `${reason}: ${message}`);

test('every change of master makes one event, whether or not the controllers answer', () => {
  const states = [-1, 0, 1].flatMap((master) =>
    [false, true].map((isUnknown) => ({ master, status: statusOf({ master, isUnknown }) })),
  );
  for (const before of states) {
    for (const { master, status } of states) {
      const event = expect.stringContaining(`MasterChanged: it-0-${master} is the master of it-0`);
      const hasChanged = master >= 0 && master !== before.master;
      expect(said(before.status, status)).toEqual(hasChanged ? [event] : []);
    }
  }
});

test('the first master is no change, but a second election of the same one is', () => {
  const now = statusOf({});
  const young = statusOf({ master: -1, was: { phase: 'Creating' } });
  expect(said(young, now).join()).not.toContain('MasterChanged');
  const groupStatus = (now.groupStatus ?? []).map((group) => ({ ...group, masterEpoch: 5 }));
  expect(said({ groupStatus }, now).join()).toContain('again, after an election');
});

test('a new master is reported although no other pod exists', () => {
  const now = statusOf({ master: 1 });
  const groupStatus = (now.groupStatus ?? []).map((it) => ({
    ...it,
    members: it.members.slice(1, 2),
  }));
  expect(said(statusOf({}), { groupStatus }).join()).toContain('MasterChanged');
});

test('a suspension is reported once, when the last pod is gone', () => {
  const stopping = reconciled([{}], { suspend: true }).status;
  const groupStatus = (stopping.groupStatus ?? []).map((group) => ({ ...group, members: [] }));
  const stopped = { ...stopping, groupStatus };
  expect(said(statusOf({}), stopping)).toEqual([]);
  expect(said(stopping, stopped)).toEqual(['Suspended: all pods are stopped']);
  expect(said(stopped, stopped)).toEqual([]);
});
