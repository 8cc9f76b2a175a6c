/** The processes of one side: they are frozen, thawed and ended together. */
import type { Running } from '../../test/processes/running.ts';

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
