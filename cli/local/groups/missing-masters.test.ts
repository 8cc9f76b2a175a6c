import { expect, test } from 'vitest';
import type { ClusterStatus, PodLine } from '../messages.ts';
import { missingMasters } from './missing-masters.ts';

const broker = (group: string, master: boolean) =>
  ({ role: 'broker', group, master, pid: 1 }) as PodLine;
const controller = (pid: number | null) =>
  ({ role: 'controller', group: null, master: null, pid }) as PodLine;
const missing = (...pods: PodLine[]) =>
  missingMasters({ supervisor: 1, pods } as unknown as ClusterStatus);

test('a group without a master is named', () => {
  const pods = [broker('a', false), broker('a', true), broker('b', false), broker('b', false)];
  expect(missing(...pods)).toEqual(['b has no master: nobody can send to it']);
});

test('controllers are too few when half of them run, and not when more do', () => {
  expect(missing(controller(1), controller(null))).toEqual([
    'Controllers that run: 1 of 2; electing a master needs 2',
  ]);
  expect(missing(controller(1), controller(null), controller(2))).toEqual([]);
});

test('a cluster that is stopped lacks nothing', () => {
  const stopped = { supervisor: null, pods: [controller(null)] } as unknown as ClusterStatus;
  expect(missingMasters(stopped)).toEqual([]);
});
