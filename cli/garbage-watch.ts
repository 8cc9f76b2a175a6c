/**
 * Collects garbage before it ends the process. V8 limits its heap by the container's memory, but does
 * not count buffers and the program itself. So the garbage of a few large requests can fill the rest.
 */
import type { Runtime } from '../runtime/mod.ts';

const CHECK_MS = 20;
/** Below this share of the memory, V8 decides alone. */
const TIGHT_SHARE = 1 / 2;
/** Above it, a collection runs each time that the process has taken this share of what was left. */
const GROWTH_SHARE = 1 / 6;
/** With more memory, V8's own limits leave enough room. */
const WATCHED_BYTES_MAX = 2 * 1024 ** 3;

interface Memory {
  residentBytes(): number;
  collect(): void;
}

export function watchGarbage(
  { clock, disk: { memoryBytes } }: Pick<Runtime, 'clock' | 'disk'>,
  memory: Memory = ownMemory(),
): void {
  if (memoryBytes > WATCHED_BYTES_MAX) return;
  /** The least use since the last collection. The heap returns memory to the system a little later. */
  let leastBytes = Number.POSITIVE_INFINITY;
  clock.every(CHECK_MS, () => {
    const bytes = memory.residentBytes();
    leastBytes = Math.min(leastBytes, bytes);
    const hasGrown = bytes - leastBytes > GROWTH_SHARE * Math.abs(memoryBytes - leastBytes);
    if (!hasGrown || bytes < TIGHT_SHARE * memoryBytes) return;
    memory.collect();
    leastBytes = memory.residentBytes();
  });
}

function ownMemory(): Memory {
  let collect: (() => void) | undefined;
  return {
    residentBytes: () => process.memoryUsage.rss(),
    collect: () => (collect ??= makeCollector())(),
  };
}

/** Made late, because changed flags invalidate the compile cache. */
function makeCollector(): () => void {
  const v8 = process.getBuiltinModule('node:v8');
  v8.setFlagsFromString('--expose-gc');
  // Otherwise the buffers would be freed only after the trim.
  v8.setFlagsFromString('--no-concurrent-array-buffer-sweeping');
  const collect = process.getBuiltinModule('node:vm').runInNewContext('gc') as () => void;
  const trim = findTrim();
  return () => {
    collect();
    trim?.(0);
  };
}

/** glibc keeps the memory of freed buffers, although buffers of other sizes cannot use it (ADR 34). */
function findTrim(): ((keptBytes: number) => void) | undefined {
  try {
    const load = process.getBuiltinModule('node:module').createRequire(import.meta.url);
    const koffi = load('koffi') as { load(name: null): { func(declaration: string): () => void } };
    return koffi.load(null).func('int malloc_trim(size_t)');
  } catch {
    // koffi is optional, and other C libraries lack the function.
    return undefined;
  }
}
