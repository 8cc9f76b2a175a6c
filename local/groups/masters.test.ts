import { expect, test } from 'vitest';
import type { ClusterStatus, PodLine } from '../supervisor/messages.ts';
import { missingMasters, withMasters } from './masters.ts';

const pod = (name: string, role: string, ready = true): PodLine => ({
  name,
  role,
  master: null,
  group: null,
  inSync: null,
  pid: 1,
  address: `${name}:1`,
  ready,
  state: ready ? 'ready' : 'stopped',
  restarts: 0,
  dataFolder: '',
  management: '',
  why: null,
});

const status = (...pods: PodLine[]): ClusterStatus => ({
  cluster: 'shop',
  version: '1.2.3',
  nameServers: [],
  supervisor: 1,
  pods,
});

const shop = status(
  pod('ns', 'nameserver'),
  pod('c', 'controller'),
  pod('a', 'broker'),
  pod('b', 'broker'),
  pod('gone', 'broker', false),
);

/** The answer of two brokers, of which `master` says that it is one. */
const found = (isComplete: boolean, master?: string) => ({
  isComplete,
  brokers: new Map(['a:1', 'b:1'].map((at) => [at, { group: 'g', master: at === master }])),
});
const mastersOf = ({ pods }: ClusterStatus) => pods.map(({ master }) => master);

test('a master is a broker that says so; only those that are ready are asked', async () => {
  const shown = await withMasters(shop, ({ nameServers, brokers }) => {
    expect([nameServers, brokers]).toEqual([['ns:1'], ['a:1', 'b:1']]);
    return Promise.resolve(found(true, 'b:1'));
  });
  expect(mastersOf(shown)).toEqual([null, null, false, true, null]);
});

test('an election that is under way is waited for', async () => {
  const answers = [found(false), found(true, 'b:1')];
  const shown = await withMasters(shop, () => Promise.resolve(answers.shift()));
  expect(mastersOf(shown)).toEqual([null, null, false, true, null]);
});

test('where nobody can tell, nobody is asked and nothing is said', async () => {
  const silent = await withMasters(shop, () => Promise.resolve(undefined));
  expect(silent).toBe(shop);
  const alone = status(pod('ns', 'nameserver', false), pod('a', 'broker'));
  expect(await withMasters(alone, () => Promise.reject(new Error('asked')))).toBe(alone);
});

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
