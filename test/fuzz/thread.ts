/** Searches one target. It is a thread of its own, so that an input may hang it or fill its heap. */
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { parentPort, workerData } from 'node:worker_threads';
import { Probes } from './probes.ts';
import type { Finding } from './search.ts';
import { requireTarget } from './targets.ts';

export interface Order {
  readonly target: string;
  readonly seconds: number;
  readonly seed: number;
  /** Shared: the number of executions, and the bytes of the parser's name and of its input. */
  readonly progress: Uint32Array;
  /** Shared: that name, followed by that input. */
  readonly current: Uint8Array;
}

export type Coverage = ReturnType<Probes['coverage']>;
export type Report = Finding | Coverage;

const { target, seconds, seed, progress, current } = workerData as Order;
const { sources, load } = requireTarget(target);
const root = new URL('../../', import.meta.url).href;
const probes = new Probes();
Object.assign(globalThis, { fuzzCounts: probes.counts });
registerHooks({
  load(url, context, next) {
    const path = url.slice(root.length);
    if (!sources.some((start) => path.startsWith(start))) return next(url, context);
    const source = probes.addTo(path, readFileSync(new URL(url), 'utf8'));
    return { format: 'module-typescript', source, shortCircuit: true };
  },
});

// What is loaded before the hook has no probes.
const { Prng } = await import('../simulation/mod.ts');
const { Search } = await import('./search.ts');
const search = new Search((await load()).parsers, probes, new Prng(seed));
const shared = Buffer.from(current.buffer);
search.onInput = (parser, input) => {
  progress[0] = search.executions;
  progress[1] = shared.write(parser);
  progress[2] = input.copy(shared, progress[1]);
};
search.onFinding = (finding) => parentPort?.postMessage(finding);
const endMs = performance.now() + seconds * 1000;
await search.run(() => performance.now() >= endMs);
parentPort?.postMessage(probes.coverage());
