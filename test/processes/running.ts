/**
 * A real process in a test. Its output is kept. It ends when its scope is left, and it never
 * outlives its test or the test run.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { CONTAINED } from '../../runtime/mod.ts';
import { endLater } from './leftovers.ts';

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface RunOptions {
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** The network namespace to run in; by default that of the test. */
  readonly namespace?: string | undefined;
  /** How long the process may take to stop before it is killed; by default 30 seconds. */
  readonly stopTimeoutMs?: number;
}

export class Running implements AsyncDisposable {
  readonly exited: Promise<Exit>;
  readonly #child: ChildProcess;
  readonly #command: string;
  readonly #watchers = new Set<() => void>();
  readonly #stopTimeoutMs: number;
  #output = '';
  #exit: Exit | undefined;

  constructor(command: readonly string[], options: RunOptions = {}) {
    const { env = {}, cwd, namespace, stopTimeoutMs = 30_000 } = options;
    this.#stopTimeoutMs = stopTimeoutMs;
    const enter = namespace === undefined ? [] : ['ip', 'netns', 'exec', namespace];
    const [program = '', ...rest] = [...enter, ...command];
    this.#command = command.join(' ');
    this.#child = spawn(program, rest, {
      env: { ...process.env, ...env },
      cwd,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const hasEnded = endLater(() => this.#child.kill('SIGKILL'));
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        this.#output += text;
        for (const watch of this.#watchers) watch();
      });
    }
    this.exited = new Promise((resolve) => {
      const end = (code: number | null, signal: NodeJS.Signals | null): void => {
        hasEnded();
        this.#exit ??= { code, signal };
        resolve(this.#exit);
        for (const watch of this.#watchers) watch();
      };
      this.#child.on('close', end);
      this.#child.on('error', (error) => {
        this.#output += String(error);
        end(null, null);
      });
    });
  }

  /** Throws if the process could not start: a signal to a stand-in such as -1 would reach all processes. */
  get pid(): number {
    const { pid } = this.#child;
    if (pid === undefined) throw new Error(`Cannot start "${this.#command}"`);
    return pid;
  }

  /** Standard output and error so far, in the order of arrival. */
  get output(): string {
    return this.#output;
  }

  /** Returns the whole lines of `output` and removes them from it, for a process that runs for hours. */
  takeLines(): string {
    const end = this.#output.lastIndexOf('\n') + 1;
    const lines = this.#output.slice(0, end);
    this.#output = this.#output.slice(end);
    return lines;
  }

  get exit(): Exit | undefined {
    return this.#exit;
  }

  /** Resolves once the output matches `pattern`; rejects if the process or the time ends first. */
  async seen(pattern: RegExp, timeoutMs = 60_000): Promise<RegExpExecArray> {
    const found = await this.until((output) => pattern.exec(output) ?? undefined, timeoutMs);
    if (found) return found;
    throw new Error(`Cannot see ${String(pattern)} from "${this.#command}": ${this.tail()}`);
  }

  /** The first result of `find` for the output; undefined if the process or the time ends first. */
  async until<T>(
    find: (output: string) => T | undefined,
    timeoutMs = 60_000,
  ): Promise<T | undefined> {
    const first = find(this.#output);
    if (first !== undefined || this.#exit) return first;
    const { promise, resolve } = Promise.withResolvers<T | undefined>();
    const watch = (): void => {
      const found = find(this.#output);
      if (found !== undefined || this.#exit) resolve(found);
    };
    this.#watchers.add(watch);
    const timer = setTimeout(() => resolve(undefined), timeoutMs);
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      this.#watchers.delete(watch);
    }
  }

  /**
   * Waits for the end of the process, or ends it after `timeoutMs`; throws unless it exits with
   * `code`.
   */
  async done(code = 0, timeoutMs = 120_000): Promise<string> {
    const exit = await this.until(() => this.#exit, timeoutMs);
    if (exit?.code === code) return this.#output;
    await this.stop('SIGKILL');
    const state = exit
      ? `ended with ${exit.code ?? exit.signal ?? 'an error'}`
      : 'is still running';
    throw new Error(`"${this.#command}" ${state}, expected exit code ${code}: ${this.tail()}`);
  }

  /** Ends the process and waits until it is gone. A process that ignores the signal is killed. */
  async stop(signal: NodeJS.Signals = 'SIGTERM', timeoutMs = this.#stopTimeoutMs): Promise<Exit> {
    if (this.#exit) return this.#exit;
    this.#child.kill(signal);
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), timeoutMs);
    const exit = await this.exited;
    clearTimeout(timer);
    return exit;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    // The server has survived a bug, which no other check may have noticed.
    const line = this.#output.split('\n').find((one) => one.includes(CONTAINED));
    if (line !== undefined) throw new Error(`"${this.#command}" has logged ${line}`);
  }

  /** The end of the output, for an error message. */
  tail(): string {
    return `\n${this.#output.split('\n').slice(-30).join('\n')}`;
  }
}
