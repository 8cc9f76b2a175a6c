/** Counts the cores that this process may use. Node's own count misses the CPU limit in some cgroups. */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';

const ROOT = '/sys/fs/cgroup';

/** For each cgroup version: the process's line in `/proc/self/cgroup`, and the CPU limit's files. */
const VERSIONS = [
  { line: /^0::(.*)$/m, root: ROOT, files: ['cpu.max'] },
  {
    line: /^\d+:[^:]*\bcpu\b[^:]*:(.*)$/m,
    root: `${ROOT}/cpu`,
    files: ['cpu.cfs_quota_us', 'cpu.cfs_period_us'],
  },
];

/**
 * Applies the lowest CPU limit of the process's cgroup and its parents. In a container, the folders on
 * the cgroup's path may not exist, and the container's own limit is then directly in `root`. So the
 * search begins at `root` and ignores missing files.
 */
export function countCores(read = readIfPresent, unlimited = availableParallelism()): number {
  const own = read('/proc/self/cgroup');
  let cores = unlimited;
  for (const { line, root, files } of VERSIONS) {
    let folder = root;
    for (const name of line.exec(own)?.[1]?.split('/') ?? []) {
      if (name !== '') folder += `/${name}`;
      const [quota, period] = files.flatMap((file) => read(`${folder}/${file}`).split(' '));
      const limit = Number(quota) / Number(period);
      if (limit > 0) cores = Math.min(cores, limit);
    }
  }
  return cores;
}

function readIfPresent(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
