/** What a real server has logged over all its starts, and what was done to it. */
import type { Running } from '../processes/running.ts';

export interface Entry {
  readonly time: string;
  readonly msg: string;
  readonly [fact: string]: unknown;
}

export class ServerLog {
  #process: Running | undefined;
  /** How much of the output of the process is in `#newest`. */
  #readLength = 0;
  #newest: Entry[] = [];
  #earlier: Entry[] = [];
  #earlierText = '';

  /** Since its last start; nothing if it has ended. */
  get now(): readonly Entry[] {
    return this.#process?.exit === undefined ? this.#read() : [];
  }

  get all(): readonly Entry[] {
    return [...this.#earlier, ...this.#read()];
  }

  get text(): string {
    return this.#earlierText + (this.#process?.output ?? '');
  }

  /** The process before it has ended. */
  follow(process: Running): void {
    this.#earlier = [...this.all];
    this.#earlierText = this.text;
    this.#process = process;
    this.#readLength = 0;
    this.#newest = [];
  }

  note(deed: string): void {
    this.#earlier.push({ time: new Date().toISOString(), msg: `This server was ${deed}` });
  }

  /** Removes `text`, and keeps only the newest entry with each message, so that it stays short for hours. */
  takeText(): string {
    this.#newest = newestOfEach(this.#read());
    this.#earlier = newestOfEach(this.#earlier);
    const text = this.#earlierText + (this.#process?.takeLines() ?? '');
    this.#earlierText = '';
    this.#readLength = 0;
    return text;
  }

  #read(): Entry[] {
    const output = this.#process?.output ?? '';
    const end = output.lastIndexOf('\n') + 1;
    for (const line of output.slice(this.#readLength, end).split('\n')) {
      if (line.startsWith('{') && line.endsWith('}')) this.#newest.push(JSON.parse(line) as Entry);
    }
    this.#readLength = end;
    return this.#newest;
  }
}

function newestOfEach(entries: readonly Entry[]): Entry[] {
  const newest = new Map(entries.map((entry) => [entry.msg, entry]));
  return entries.filter((entry) => newest.get(entry.msg) === entry);
}
