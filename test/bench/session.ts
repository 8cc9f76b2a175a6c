/**
 * Runs the parts of one session. Each side starts once. For each part all sides warm up, and then
 * take turns, so that a change in the speed of the machine hits them alike. A side that fails
 * leaves the session; what was measured until then is still shown.
 */
import { Scratch } from '../processes/scratch.ts';
import { Contestant } from './contestant.ts';
import type { Figures } from './figures.ts';
import { settleMemory } from './machine.ts';
import { type PartName, parts } from './parts/parts.ts';
import { type Part, type Session, type SessionName, type Size, sessions } from './run.ts';
import { type SideName, sides } from './sides/sides.ts';

export interface SessionPlan {
  readonly session: SessionName;
  readonly sides: readonly SideName[];
  readonly parts: readonly PartName[];
  readonly size: Size;
}

/** What all sessions add to. */
export interface Outcome {
  /** The figures of each side, by the number of the run. */
  readonly results: ReadonlyMap<SideName, Figures[]>;
  /** Failures and mismatches of totals. */
  readonly problems: string[];
  /** Warm-ups that never became flat, and disturbed runs. */
  readonly doubts: string[];
}

/** With more, the figures of a part are doubtful. */
const OTHER_CORES_MAX = 0.2;

export async function runSession(plan: SessionPlan, outcome: Outcome): Promise<void> {
  const { schedule }: Session = sessions[plan.session];
  const runs = Array.from({ length: plan.size.repeats }, (_, index) => index);
  if (schedule === undefined) return new Contest(plan, outcome).run(runs);
  for (const some of schedule === 'fresh' ? runs.map((run) => [run]) : [runs]) {
    for (const side of plan.sides) await new Contest({ ...plan, sides: [side] }, outcome).run(some);
  }
}

export const takesPart = (side: SideName, part: Part): boolean =>
  part.families.includes(sides[side].family);

/** Sides that are up at the same time. */
class Contest {
  readonly #plan: SessionPlan;
  readonly #outcome: Outcome;
  #running = new Set<Contestant>();

  constructor(plan: SessionPlan, outcome: Outcome) {
    this.#plan = plan;
    this.#outcome = outcome;
  }

  async run(runs: readonly number[]): Promise<void> {
    const { session, size } = this.#plan;
    const { folder }: Session = sessions[session];
    using scratch = new Scratch(folder);
    await using stack = new AsyncDisposableStack();
    for (const side of this.#plan.sides) {
      this.#running.add(stack.use(new Contestant(side, sessions[session], size, scratch.path)));
    }
    const start = (one: Contestant) => this.#attempt(one, session, () => one.start());
    await Promise.all([...this.#running].map(start));
    for (const name of this.#plan.parts) {
      const part: Part = parts[name];
      await this.#runPart(name, part, part.runsOnce ? runs.slice(0, 1) : runs);
    }
  }

  async #runPart(name: PartName, part: Part, runs: readonly number[]): Promise<void> {
    const { results, problems, doubts } = this.#outcome;
    const { brief, pauseSeconds } = this.#plan.size;
    const startedMs = performance.now();
    await this.#inTurn(name, async (one) => {
      for (const preparation of part.needs) {
        const warmUp = await one.prepare(preparation);
        if (warmUp?.isFlat !== false) continue;
        doubts.push(`${one.side}, ${name}: the rate of ${preparation.title} never became flat`);
      }
    });
    if (pauseSeconds > 0) await settleMemory(pauseSeconds);
    let others = 0;
    for (const run of runs) {
      await this.#inTurn(name, async (one) => {
        const ofSide = results.get(one.side) ?? [];
        const { figures, otherCores } = await one.measure(part, ofSide[run] ?? {});
        ofSide[run] = { ...ofSide[run], ...figures };
        others = Math.max(others, otherCores);
      });
      this.#reverseOrder();
    }
    await this.#inTurn(name, async (one) => {
      problems.push(...(await one.checkTotals()).map((text) => `${one.side}, ${name}: ${text}`));
    });
    const disturbance = `other processes used up to ${Math.round(others * 100)} % of a core`;
    if (others > OTHER_CORES_MAX && !brief) doubts.push(`${name}: ${disturbance}`);
    const seconds = Math.round((performance.now() - startedMs) / 1000);
    console.log(`  ${name}: ${seconds} s${brief ? '' : `; ${disturbance}`}`);
  }

  /** A disturbance that comes at regular times must not always hit the same side. */
  #reverseOrder(): void {
    this.#running = new Set([...this.#running].reverse());
  }

  /** The smoke run measures nothing, so its sides need not wait for each other. */
  async #inTurn(name: PartName, body: (one: Contestant) => Promise<void>): Promise<void> {
    const here = [...this.#running].filter(({ side }) => takesPart(side, parts[name]));
    const turn = (one: Contestant) => this.#attempt(one, name, () => body(one));
    if (this.#plan.size.brief) await Promise.all(here.map(turn));
    else for (const one of here) await turn(one);
  }

  async #attempt(one: Contestant, what: string, body: () => Promise<void>): Promise<void> {
    try {
      await body();
    } catch (error) {
      const problem = `${one.side}, ${what}: ${String(error)}`;
      console.error(`  ${problem}\n${one.stateAndOutput}`);
      this.#outcome.problems.push(problem);
      this.#running.delete(one);
      await one[Symbol.asyncDispose]();
    }
  }
}
