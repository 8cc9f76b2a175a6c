/** One running side of a session. Between its turns its JVMs are frozen, so that they use no CPU. */
import { mkdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Figures } from './figures.ts';
import { othersCpuSeconds, settleDisk } from './machine.ts';
import type { Part, Preparation, Run, Session, Size } from './run.ts';
import { Processes } from './sides/processes.ts';
import { type SideName, sides } from './sides/sides.ts';
import { isBench, type System } from './sides/system.ts';
import { Ledger } from './totals.ts';
import { describeWarmUp, type WarmLimits, type WarmUp, warmUp } from './warm-up.ts';

const WARM_LIMITS = {
  /** Three JVMs share the cores with their compilers. */
  newJvms: { windowSeconds: 4, secondsMin: 120, secondsMax: 300 },
  newJvm: { windowSeconds: 3, secondsMin: 60, secondsMax: 180 },
  /** Another kind of request for a JVM that is warm. */
  jvm: { windowSeconds: 1.5, secondsMin: 10, secondsMax: 60 },
  newOthers: { windowSeconds: 2, secondsMin: 24, secondsMax: 60 },
  newOther: { windowSeconds: 1.5, secondsMin: 10, secondsMax: 40 },
  other: { windowSeconds: 0.75, secondsMin: 3, secondsMax: 20 },
} as const satisfies Readonly<Record<string, WarmLimits>>;

export class Contestant implements AsyncDisposable {
  readonly side: SideName;
  readonly #session: Session;
  readonly #size: Size;
  readonly #folder: string;
  readonly #processes = new Processes();
  readonly #prepared = new Set<Preparation>();
  #system: System | undefined;
  #ledger = new Ledger(NaN);

  constructor(side: SideName, session: Session, size: Size, scratch: string) {
    this.side = side;
    this.#session = session;
    this.#size = { ...size, seconds: size.seconds * (session.timeFactor ?? 1) };
    this.#folder = join(scratch, side);
  }

  get stateAndOutput(): string {
    return this.#processes.stateAndOutput;
  }

  async start(): Promise<void> {
    mkdirSync(this.#folder, { recursive: true });
    const place = { folder: this.#folder, processes: this.#processes };
    this.#system = await sides[this.side].start(this.#session, place);
    this.#ledger = new Ledger(await this.#system.storedCount());
    this.#processes.freeze();
  }

  /** Returns the warm-up, if there was one to do. */
  async prepare(preparation: Preparation): Promise<WarmUp | undefined> {
    if (this.#prepared.has(preparation)) return undefined;
    this.#prepared.add(preparation);
    using _turn = this.#processes.thaw();
    await preparation.before?.(this.#run({}));
    if (preparation.window === undefined || this.#size.warmSecondsMax === 0) return undefined;
    const limits = this.#limitsOf(preparation);
    const run = this.#run({}, { ...this.#size, seconds: limits.windowSeconds, leadSeconds: 0 });
    const window = preparation.window.bind(preparation, run);
    const result = await warmUp(window, limits, () => performance.now() / 1000);
    console.log(`  ${this.side}, warm-up of ${preparation.title}: ${describeWarmUp(result)}`);
    return result;
  }

  /** `otherCores`: what other processes used meanwhile, to recognize a disturbed run. */
  async measure(part: Part, earlier: Figures): Promise<{ figures: Figures; otherCores: number }> {
    if (!this.#size.brief) settleDisk();
    using _turn = this.#processes.thaw();
    if (!this.#size.brief) await this.#processes.waitUntilQuiet();
    // Loads are children of this process, and their CPU time counts as its own once they have ended.
    const others = () => othersCpuSeconds(new Set([process.pid, ...this.#processes.pids]));
    const [startedMs, before] = [performance.now(), others()];
    const figures = await part.run(this.#run(earlier));
    const seconds = (performance.now() - startedMs) / 1000;
    return { figures, otherCores: Math.max(0, others() - before) / seconds };
  }

  /** One sentence for each mismatch of totals since the last check. */
  async checkTotals(): Promise<string[]> {
    using _turn = this.#processes.thaw();
    const { system } = this.#run({});
    return await this.#ledger.check(() => system.storedCount());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#processes.kill();
    // Unlike `rmSync`, this works in parallel, which saves minutes with 80,000 queues.
    await rm(this.#folder, { recursive: true, force: true });
  }

  #limitsOf({ isFirstLoad }: Preparation): WarmLimits {
    const { jvm, newJvm, newJvms, other, newOther, newOthers } = WARM_LIMITS;
    const [warm, one, three] = sides[this.side].isJvm
      ? [jvm, newJvm, newJvms]
      : [other, newOther, newOthers];
    const first = this.#session.copies === 3 ? three : one;
    const limits = isFirstLoad ? first : warm;
    const { warmSecondsMax = limits.secondsMax } = this.#session;
    return {
      ...limits,
      secondsMax: Math.min(limits.secondsMax, warmSecondsMax, this.#size.warmSecondsMax),
    };
  }

  #run(earlier: Figures, size = this.#size): Run {
    const { side } = this;
    const system = this.#system;
    if (system === undefined) throw new Error(`${side} has not started`);
    return {
      family: sides[side].family,
      system,
      get bench() {
        if (isBench(system)) return system;
        throw new Error(`${side} does not speak RocketMQ's protocol`);
      },
      size,
      folder: this.#folder,
      earlier,
      ran: (load) => this.#ledger.add(load),
    };
  }
}
