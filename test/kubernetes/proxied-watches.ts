/** The watches through a proxy, which tests can count, close, and send lines of their own. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Effect, jitter } from './faults.ts';

interface Watch {
  readonly response: ServerResponse;
  readonly path: string;
}

export class ProxiedWatches {
  readonly #open = new Set<Watch>();
  #mostOfOnePath = 0;

  /** Paths of the open watches, including their queries. */
  get paths(): string[] {
    return [...this.#open].map(({ path }) => path);
  }

  /** The highest number of simultaneous watches on one path, ignoring queries. */
  get mostOfOnePath(): number {
    return this.#mostOfOnePath;
  }

  /** Closes all watches; returns how many were open. */
  cut(): number {
    const open = [...this.#open];
    for (const { response } of open) response.destroy();
    return open.length;
  }

  /** Sends this line to all watches as if it came from the server. */
  inject(line: string): void {
    for (const { response } of this.#open) response.write(`${line}\n`);
  }

  /** Forwards what the server sends until one side ends the watch. */
  async carry(answer: IncomingMessage, watch: Watch, effects: readonly Effect[]): Promise<void> {
    const { response } = watch;
    const times = effects.some(({ kind }) => kind === 'duplicate-events') ? 2 : 1;
    const held = effects.find((effect) => effect.kind === 'held-events')?.events ?? 1;
    const delayMs = effects.find((effect) => effect.kind === 'late-events')?.delayMs ?? 0;
    this.#add(watch);
    response.once('close', () => {
      this.#open.delete(watch);
      answer.destroy();
    });
    response.flushHeaders();
    let rest = '';
    let waiting: string[] = [];
    answer.setEncoding('utf8');
    for await (const text of answer) {
      const lines = (rest + String(text)).split('\n');
      rest = lines.pop() ?? '';
      waiting.push(...lines);
      if (waiting.length < held) continue;
      if (delayMs > 0) await sleep(delayMs);
      await jitter();
      for (const line of waiting) response.write(`${line}\n`.repeat(times));
      waiting = [];
    }
    response.end();
  }

  #add(watch: Watch): void {
    this.#open.add(watch);
    const same = this.paths.filter((path) => pathname(path) === pathname(watch.path));
    this.#mostOfOnePath = Math.max(this.#mostOfOnePath, same.length);
  }
}

function pathname(path: string): string {
  return path.split('?', 1)[0] ?? '';
}
