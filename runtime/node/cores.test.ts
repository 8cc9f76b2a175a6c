import { expect, test } from 'vitest';
import { countCores } from './cores.ts';

const version1 = (folder: string, quota: number) => ({
  [`${folder}/cpu.cfs_quota_us`]: `${quota}\n`,
  [`${folder}/cpu.cfs_period_us`]: '100000\n',
});

test.each<[string, number, Record<string, string>]>([
  ['', 8, {}],
  ['0::/\n', 8, { 'cpu.max': 'max 100000\n' }],
  ['0::/\n', 1.5, { 'cpu.max': '150000 100000\n' }],
  ['0::/pod/a\n', 1, { 'pod/cpu.max': '100000 100000\n', 'pod/a/cpu.max': '400000 100000\n' }],
  ['3:cpuset:/\n1:cpu:/a\n0::/\n', 1, { ...version1('cpu', -1), ...version1('cpu/a', 100_000) }],
  ['4:cpu,cpuacct:/hidden/a\n', 2, version1('cpu', 200_000)],
])('the lowest limit counts: in %j, %d of 8 cores', (own, cores, files) => {
  const read = (path: string): string =>
    path === '/proc/self/cgroup' ? own : (files[path.replace('/sys/fs/cgroup/', '')] ?? '');
  expect(countCores(read, 8)).toBe(cores);
});
