/** The processes of one side: they are frozen, thawed and ended together. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Running } from '../../processes/running.ts';
import { cpuSecondsOf } from '../machine.ts';

const QUIET = { cores: 0.2, sampleMs: 150, samplesMax: 40 };

export type Member = Pick<Running, 'pid' | 'exit' | 'tail' | 'stop'>;

export class Processes {
  readonly #members: { name: string; member: Member; freezes: boolean }[] = [];

  /** Only JVMs are worth freezing: they use CPU time when they are idle. */
  add<T extends Member>(name: string, member: T, freezes = false): T {
    this.#members.push({ name, member, freezes });
    return member;
  }

  get pids(): number[] {
    return this.#members.map(({ member }) => member.pid);
  }

  get stateAndOutput(): string {
    const texts = this.#members.map(({ name, member }) => {
      return `The ${name} ${member.exit === undefined ? 'still runs' : 'has ended'}: ${member.tail()}`;
    });
    return texts.join('\n');
  }

  freeze(): void {
    this.#signal('SIGSTOP');
  }

  /** They are frozen again at the end of the scope. */
  thaw(): Disposable {
    this.#signal('SIGCONT');
    return { [Symbol.dispose]: () => this.freeze() };
  }

  /** A thawed JVM first runs the periodic tasks that it has missed, which must not be measured. */
  async waitUntilQuiet(): Promise<void> {
    const pids = this.#members.filter(({ freezes }) => freezes).map(({ member }) => member.pid);
    const secondsMax = (QUIET.cores * QUIET.sampleMs) / 1000;
    for (let sample = 0; pids.length > 0 && sample < QUIET.samplesMax; sample++) {
      const before = pids.map(cpuSecondsOf);
      await sleep(QUIET.sampleMs);
      if (pids.every((pid, at) => cpuSecondsOf(pid) - (before[at] ?? 0) <= secondsMax)) return;
    }
  }

  /** The data is deleted afterwards, so a clean stop would only cost time. */
  async kill(): Promise<void> {
    await Promise.all(this.#members.map(({ member }) => member.stop('SIGKILL')));
  }

  #signal(signal: NodeJS.Signals): void {
    for (const { member, freezes } of this.#members) {
      if (!freezes || member.exit !== undefined || member.pid <= 0) continue;
      try {
        process.kill(member.pid, signal);
      } catch (error) {
        // It has just ended. Its next load reports that.
        if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
      }
    }
  }
}
