/** Producers and a consumer of one topic while something happens to their cluster, and their history. */
import { randomBytes } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClientOptions } from '../../client/mod.ts';
import { check, describeViolations, findOpenDebts } from '../history/checker.ts';
import { type Figures, figuresOf, type GroupFigures, groupFiguresOf } from '../history/figures.ts';
import type { History } from '../history/history.ts';
import { readHistory } from '../history/history-file.ts';
import type { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { until } from './until.ts';

export interface TrafficPlan {
  /** Separated by semicolons. */
  readonly nameServers: string;
  /** It must exist. */
  readonly topic: string;
  readonly group?: string;
  /** The ids of its messages begin with this, and its consumer passes over all others. */
  readonly name?: string;
  /** The mean time between two sends of one sender. */
  readonly pauseMs?: number;
  readonly senders?: number;
  /** Bodies get this many random bytes, which compression does not remove. */
  readonly bodyBytes?: number;
  readonly security?: Pick<ClientOptions, 'tls' | 'credentials'>;
}

export interface TrafficOrder extends TrafficPlan {
  readonly name: string;
  readonly historyFile: string;
  /** Has the present `pauseMs`. A negative one ends the sending. */
  readonly pauseFile: string;
}

export interface Outcome extends Figures {
  readonly violations: readonly string[];
  /** By the broker groups that have acknowledged messages. */
  readonly groups: Readonly<Record<string, GroupFigures>>;
  /** The longest of any broker group. */
  readonly longestPauseMs: number;
  /** From the first acknowledgement until the end of the sending. */
  readonly seconds: number;
}

const PROGRAM = join(import.meta.dirname, 'traffic-program.ts');
const LOOK_MS = 500;
/** Allows for both cores being heavily overloaded. */
const PROGRAM_MS = 180_000;

export class Traffic implements AsyncDisposable {
  readonly #scratch = new Scratch();
  readonly #order: TrafficOrder;
  readonly #program: Running;
  #finalHistory: History | undefined;

  private constructor(plan: TrafficPlan, run: (command: readonly string[]) => Running) {
    const { name = randomBytes(4).toString('hex'), pauseMs = 15 } = plan;
    const { path } = this.#scratch;
    this.#order = { ...plan, name, historyFile: `${path}/history`, pauseFile: `${path}/pause` };
    this.sendEvery(pauseMs);
    this.#program = run([process.execPath, PROGRAM, JSON.stringify(this.#order)]);
  }

  /** `run` starts a program where it reaches the cluster. Resolves when a message is acknowledged. */
  static async start(
    plan: TrafficPlan,
    run: (command: readonly string[]) => Running,
  ): Promise<Traffic> {
    await using failed = new AsyncDisposableStack();
    const traffic = failed.use(new Traffic(plan, run));
    await traffic.#program.seen(/^started$/m, PROGRAM_MS);
    if (plan.senders !== 0) await traffic.untilGroupsAcknowledge(1);
    failed.move();
    return traffic;
  }

  get history(): History {
    return this.#finalHistory ?? readHistory(this.#order.historyFile);
  }

  sendEvery(pauseMs: number): void {
    const { pauseFile } = this.#order;
    writeFileSync(`${pauseFile}.new`, String(pauseMs));
    renameSync(`${pauseFile}.new`, pauseFile);
  }

  /** Clients learn of a new broker group only when they next ask for the route. */
  untilGroupsAcknowledge(count: number): Promise<void> {
    const groups = () => Object.keys(groupFiguresOf(this.history, Date.now()));
    return until(
      () => groups().length >= count,
      () => `Only [${groups().join(', ')}] took messages: ${this.#program.tail()}`,
      undefined,
      LOOK_MS,
    );
  }

  /** Stops sending, waits for the last deliveries, and ends the clients. */
  async finish(): Promise<Outcome> {
    const endMs = Date.now();
    this.sendEvery(-1);
    await this.#program.seen(/^stopped$/m, PROGRAM_MS);
    const history = await awaitDeliveries(() => this.history);
    this.#finalHistory = history;
    await this[Symbol.asyncDispose]();
    const groups = groupFiguresOf(history, endMs);
    return {
      violations: describeViolations(check(history)),
      ...figuresOf(history),
      groups,
      longestPauseMs: Math.max(0, ...Object.values(groups).map((it) => it.longestPauseMs)),
      seconds: (endMs - (history.all('acknowledged')[0]?.atMs ?? endMs)) / 1000,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program[Symbol.asyncDispose]();
    this.#scratch[Symbol.dispose]();
  }
}

/** Resolves once no group is owed a message, or when the time is over. Then the checker names what is lost. */
export async function awaitDeliveries(read: () => History, timeoutMs?: number): Promise<History> {
  let history = read();
  const isSettled = (): boolean => {
    history = read();
    return findOpenDebts(history).length === 0;
  };
  await until(isSettled, () => 'Messages are missing', timeoutMs, LOOK_MS).catch(() => undefined);
  return history;
}

/** Prints one line of figures, for people who read the output of the tests. */
export function showOutcome(what: string, outcome: Outcome): void {
  process.stdout.write(`${what}: ${JSON.stringify(outcome)}\n`);
}
