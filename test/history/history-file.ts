/** The history of real processes: each client appends lines of JSON to a file. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import type { Event, Write } from './events.ts';
import { History } from './history.ts';

export function writerOf(file: string): Write {
  return (happening) =>
    appendFileSync(file, `${JSON.stringify({ ...happening, atMs: Date.now() })}\n`);
}

/** Each file must have the answers to its own sends. */
export function readHistory(...files: readonly string[]): History {
  return new History(files.filter((file) => existsSync(file)).flatMap(readEvents));
}

/** Leaves out the text after the last line break: another process may be writing that line. */
function readEvents(file: string): Event[] {
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line) as Event);
}
