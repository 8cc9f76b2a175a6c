/** The history of real processes: each client appends lines of JSON to a file. */
import { appendFileSync, closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs';
import type { Event, Write } from './events.ts';
import { History } from './history.ts';

export function writerOf(file: string): Write {
  return (happening) =>
    appendFileSync(file, `${JSON.stringify({ ...happening, atMs: Date.now() })}\n`);
}

/** Each file must have the answers to its own sends. */
export function readHistory(...files: readonly string[]): History {
  return new History(files.flatMap((file) => new HistoryFile(file).read()));
}

/** Follows a file while it grows. */
export class HistoryFile {
  readonly #path: string;
  readonly #events: Event[] = [];
  #readBytes = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /** All events until now. */
  read(): readonly Event[] {
    for (const event of this.readNew()) this.#events.push(event);
    return this.#events;
  }

  /** Leaves out the text after the last line break: another process may be writing that line. */
  readNew(): Event[] {
    if (!existsSync(this.#path)) return [];
    const file = openSync(this.#path, 'r');
    const bytes = Buffer.alloc(fstatSync(file).size - this.#readBytes);
    readSync(file, bytes, { position: this.#readBytes });
    closeSync(file);
    const end = bytes.lastIndexOf('\n') + 1;
    this.#readBytes += end;
    const lines = bytes.toString('utf8', 0, end).split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line) as Event);
  }
}
