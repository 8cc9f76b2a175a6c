/** The fuzzing of the gate: the same changes of the samples in each run, in a thread with little memory. */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { byLevel, firstSeed } from '../levels/level.ts';
import { Prng } from '../simulation/mod.ts';
import { mutate, tryEnlarged } from './mutations.ts';
import { type Outcome, type Parser, resourceLimits, samplesOf, tryInput } from './parser.ts';

/** For each parser, divided by its slowness. */
const CHANGED = byLevel({ quick: 30, gate: 50, search: 5000 });
const ENLARGED = byLevel({ quick: 3, gate: 6, search: 500 });
const LARGE_BYTES = 60_000;

export async function tryMany(parser: Parser, enlarged = ENLARGED): Promise<void> {
  const { slowness = 1 } = parser;
  const random = new Prng(firstSeed);
  const inputs = samplesOf(parser);
  const attempt = (input: Buffer): Promise<Outcome> => tryInput(parser, input);
  for (let left = CHANGED / slowness; left > 0; left--) {
    await attempt(mutate(random.pick(inputs), { random, inputs, words: [] }));
  }
  for (let left = enlarged / slowness; left > 0; left--) {
    await tryEnlarged(attempt, random.pick(inputs), LARGE_BYTES, random);
  }
}

/** One thread for all targets, because it loads their code only once. */
export class SeededThread implements AsyncDisposable {
  #thread: Worker | undefined;

  /** Rejects with the first finding, which may be a full heap. */
  async tryTarget(target: string): Promise<void> {
    this.#thread ??= new Worker(new URL('seeded-thread.ts', import.meta.url), {
      resourceLimits,
      execArgv: [],
    });
    this.#thread.postMessage(target);
    await once(this.#thread, 'message').catch((error: unknown) => {
      this.#thread = undefined;
      throw error;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#thread?.terminate();
  }
}
