/**
 * The coverage-guided search: it changes known inputs, and keeps those that make the parser do
 * something new. All parsers of a target get the same time. A fifth of it goes to large inputs.
 */
import type { Prng } from '../simulation/mod.ts';
import { mutate, tryEnlarged } from './mutations.ts';
import { type Outcome, type Parser, type Parsers, samplesOf, tryInput } from './parser.ts';
import type { Probes } from './probes.ts';

export interface Finding {
  readonly parser: string;
  readonly input: Uint8Array;
  readonly problem: string;
}

interface Work {
  readonly name: string;
  readonly parser: Parser;
  readonly inputs: Buffer[];
  /** Longer inputs are not kept, because they slow the search. */
  readonly keptBytesMax: number;
  smallMs: number;
  largeMs: number;
}

const LARGE_BYTES = [4096, 32_000, 250_000, 1_000_000];
/** The processor time that an input may take. Many times what a parser needs, even with probes. */
const FIXED_MS = 100;
const MS_PER_BYTE = 0.004;

export class Search {
  executions = 0;
  /** Called before each execution, which may never end. */
  onInput: (parser: string, input: Buffer) => void = () => {};
  /** Called once for each kind of problem. */
  onFinding: (finding: Finding) => void = () => {};
  readonly #work: readonly Work[];
  readonly #probes: Probes;
  readonly #random: Prng;
  readonly #words: readonly string[];
  readonly #found = new Set<string>();

  constructor(parsers: Parsers, probes: Probes, random: Prng) {
    this.#work = Object.entries(parsers).map(([name, parser]) => {
      const inputs = samplesOf(parser);
      const keptBytesMax = 1024 + 2 * Math.max(...inputs.map(({ length }) => length));
      return { name, parser, inputs, keptBytesMax, smallMs: 0, largeMs: 0 };
    });
    this.#probes = probes;
    this.#random = random;
    this.#words = [...probes.words];
  }

  async run(isOver: () => boolean): Promise<void> {
    for (const work of this.#work) {
      for (const sample of samplesOf(work.parser)) await this.#execute(work, sample);
    }
    const spentMs = (work: Work): number => work.smallMs + work.largeMs;
    while (!isOver()) {
      await this.#step(this.#work.reduce((a, b) => (spentMs(a) <= spentMs(b) ? a : b)));
    }
  }

  async #step(work: Work): Promise<void> {
    const random = this.#random;
    const { inputs } = work;
    const startMs = performance.now();
    const isLarge = 4 * work.largeMs < work.smallMs;
    const attempt = (input: Buffer) => this.#execute(work, input);
    // The samples are valid, which most later inputs are not.
    const index = random.below(
      random.chance(1, isLarge ? 2 : 8) ? work.parser.samples.length : inputs.length,
    );
    const known = inputs[index] as Buffer;
    if (isLarge) await tryEnlarged(attempt, known, random.pick(LARGE_BYTES), random);
    else await attempt(mutate(known, { random, inputs, words: this.#words }));
    work[isLarge ? 'largeMs' : 'smallMs'] += performance.now() - startMs;
  }

  /** Undefined after a finding. */
  async #execute(work: Work, input: Buffer): Promise<Outcome | undefined> {
    const { name, parser, inputs, keptBytesMax } = work;
    this.executions++;
    this.onInput(name, input);
    try {
      const outcome = await tryInTime(parser, input);
      if (this.#probes.collect() && input.length <= keptBytesMax) inputs.push(input);
      return outcome;
    } catch (error) {
      this.#probes.collect();
      const problem = error instanceof Error ? (error.stack ?? error.message) : String(error);
      const kind = `${name} ${/^ +at .*file:.*/m.exec(problem)?.[0]}`;
      if (!this.#found.has(kind)) this.onFinding({ parser: name, input, problem });
      this.#found.add(kind);
      return undefined;
    }
  }
}

/** An input is slow only if it is so three times, because compiling and garbage take time too. */
export async function tryInTime(parser: Parser, input: Buffer): Promise<Outcome> {
  const allowedMs = (FIXED_MS + MS_PER_BYTE * input.length) * (parser.slowness ?? 1);
  let tookMs = 0;
  for (const nowMs of [() => performance.now(), threadMs, threadMs]) {
    const startMs = nowMs();
    const outcome = await tryInput(parser, input);
    tookMs = nowMs() - startMs;
    if (tookMs <= allowedMs) return outcome;
  }
  throw new Error(`Too slow: ${Math.round(tookMs)} ms for ${input.length} bytes`);
}

function threadMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}
