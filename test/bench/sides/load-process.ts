/**
 * A load generator that stays up for a whole session, so that it gets warm too: those for Kafka and
 * NATS, and Gantry's own client.
 *
 * It reads one command a line, as words `key=value`, with `do=` one of `send`, `deliver`, `read` and
 * `count`. It prints `begin` and `end` around the measured time, and then one line of JSON.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { homedir } from 'node:os';
import { createInterface } from 'node:readline';
import { endLater } from '../../processes/leftovers.ts';
import type { Exit } from '../../processes/running.ts';
import type { Load, Shape } from '../load.ts';
import { cpuSecondsOf } from '../machine.ts';
import { type Reading, takeReading, usageBetween } from '../usage.ts';

/** Where `test/bench/install` puts programs. */
export const CACHE = process.env['GANTRY_BENCH_CACHE'] ?? `${homedir()}/.cache/gantry-bench`;

/** For the start, the setup and the last answers. */
const EXTRA_SECONDS_MAX = 180;

export interface Answer {
  /** The messages that were accepted or consumed in the measured time; for `count`, all stored. */
  readonly count: number;
  readonly seconds: number;
  readonly sent: number;
  readonly accepted: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

type Words = Readonly<Record<string, string | number>>;

export class LoadProcess {
  exit: Exit | undefined;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string, undefined>;
  readonly #exited: Promise<Exit>;
  #errors = '';

  constructor([program = '', ...rest]: readonly string[]) {
    this.#child = spawn(program, rest);
    const hasEnded = endLater(() => this.#child.kill('SIGKILL'));
    const note = (text: unknown): void => {
      this.#errors = `${this.#errors}${String(text)}`.slice(-4000);
    };
    this.#child.on('error', note).stderr.on('data', note);
    this.#child.stdin.on('error', note);
    this.#lines = createInterface(this.#child.stdout)[Symbol.asyncIterator]();
    this.#exited = new Promise((resolve) => {
      this.#child.on('close', (code, signal) => {
        hasEnded();
        this.exit = { code, signal };
        resolve(this.exit);
      });
    });
  }

  get pid(): number {
    return this.#child.pid ?? -1;
  }

  tail(): string {
    return `\n${this.#errors}`;
  }

  stop(): Promise<Exit> {
    this.#child.kill('SIGKILL');
    return this.#exited;
  }

  async count(): Promise<number> {
    return (await this.#ask({ do: 'count' }, 0, () => undefined)).count;
  }

  /** `pids`: the servers. `clientCpuUs` is the CPU time of this process for a message. */
  async run(
    words: Words,
    shape: Shape,
    pids: readonly number[],
  ): Promise<Load & { clientCpuUs: number }> {
    const { connections, seconds, warmSeconds: lead, depth = 0, batch = 0 } = shape;
    const { ratePerSecond: rate = 0, answersMax: most = 1e9 } = shape;
    const all = { ...words, connections, depth, rate, batch, most, lead, seconds };
    const cpu = { servers: 0, client: 0 };
    const readings: Reading[] = [];
    const answer = await this.#ask(all, lead + seconds, () => {
      cpu.servers = pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0) - cpu.servers;
      cpu.client = cpuSecondsOf(this.pid) - cpu.client;
      readings.push(takeReading(pids));
    });
    const { count, sent, accepted, p50Ms, p99Ms } = answer;
    const eachUs = (total: number): number => (count > 0 ? (total * 1e6) / count : NaN);
    const perSecond = count / answer.seconds;
    return {
      perSecond,
      messagesPerSecond: perSecond,
      p50Ms,
      p99Ms,
      p999Ms: NaN,
      maxMs: NaN,
      percentWithin1Ms: NaN,
      usage: usageBetween(readings, perSecond),
      brokerCpuUs: eachUs(cpu.servers),
      clientCpuUs: eachUs(cpu.client),
      proxyCpuUs: 0,
      // These generators end at the first refusal.
      sent,
      answered: accepted,
      accepted,
      refused: {},
    };
  }

  async #ask(words: Words, seconds: number, onMark: () => void): Promise<Answer> {
    const command = Object.entries(words).map(([key, value]) => `${key}=${value}`);
    const timer = setTimeout(() => void this.stop(), (seconds + EXTRA_SECONDS_MAX) * 1000);
    this.#child.stdin.write(`${command.join(' ')}\n`);
    try {
      for (;;) {
        const { value: line } = await this.#lines.next();
        if (line === undefined) throw new Error(`The load ended during "${command.join(' ')}"`);
        if (line === 'begin' || line === 'end') onMark();
        if (line.startsWith('{')) return JSON.parse(line) as Answer;
      }
    } finally {
      clearTimeout(timer);
    }
  }
}
