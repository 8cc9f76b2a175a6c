import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { LocalProcess } from './pods/local-process.ts';
import { requireCluster, StateFolder } from './state-folder.ts';

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'gantry-state-'));
  keep('shop', 'shop-main-0-0', 'shared-0');
  keep('grow', 'grow-main-0-0', 'shared-0');
  keep('still', 'still-main-0-0');
  for (const cluster of ['shop', 'grow']) {
    new StateFolder(root, cluster).saveRunning({ supervisor: { pid: 1, started: '' }, pods: {} });
  }
});

afterEach(() => {
  rmSync(root, { recursive: true });
});

function keep(cluster: string, ...pods: string[]): void {
  const folder = new StateFolder(root, cluster);
  folder.make();
  const processes = pods.map((pod) => ({ pod }) as LocalProcess);
  folder.saveDesired({ cluster, networks: {}, nameServers: [], processes });
}

test('a pod that only one cluster has tells which cluster is meant', () => {
  expect(requireCluster(root, undefined, 'grow-main-0-0').cluster).toBe('grow');
  expect(requireCluster(root, undefined, 'still-main-0-0').cluster).toBe('still');
  expect(requireCluster(root, 'shop', 'grow-main-0-0').cluster).toBe('shop');
});

test('where the pod does not tell, the clusters to choose from are named', () => {
  const which = (pod?: string) => () => requireCluster(root, undefined, pod);
  expect(which('shared-0')).toThrow(/say which with --name grow, --name shop$/);
  for (const pod of [undefined, 'unknown-0']) {
    expect(which(pod)).toThrow(/--name grow, --name shop, --name still$/);
  }
});
