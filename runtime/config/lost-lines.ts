/**
 * Finds lines of a settings file that a person sees, but that the parser does not read as settings. A
 * server must not start without them, because they may ask for protection.
 */
import { decodeFile } from '../mod.ts';
import { isGuarded } from './mistakes.ts';
import type { Entry } from './properties.ts';
import { bareValue } from './risky-words.ts';

interface LostLine {
  readonly line: number;
  readonly message: string;
}

type IsKey = (name: string) => boolean;

/** A word, and `=` if that follows. Zeros are allowed, because the text may be bytes. */
const WORD = /([\w.\0]+)[ \t\0]*(=)?/g;
const KEY_WITH_VALUE = /^[^\w#!;/]*([\w.]+)(?:\s*[=:]|\s+\S)/;
const KEY_LENGTH_MAX = 48;

/** Finds settings that have become a part of the entry before them. `lines` are those of the file. */
export function findSwallowed(
  entries: readonly Entry[],
  lines: readonly string[],
  isKey: IsKey,
): LostLine[] {
  return entries.flatMap(({ key, line, next, value }) => {
    for (let at = line + 1; at < next; at++) {
      const name = findKeyIn(lines[at - 1] ?? '', isKey);
      if (name === undefined) continue;
      const cause = `line ${at - 1} ends with a backslash, which continues it here`;
      return { line: at, message: `${name} is not read: ${cause}. Remove that backslash` };
    }
    const [glued] = isKey(key) ? findAssignments(bareValue(value), isKey) : [];
    if (glued === undefined) return [];
    const cause = `it is a part of the value of ${key}`;
    return { line, message: `${glued.name} is not read: ${cause}. Give it a line of its own` };
  });
}

/** Finds a setting that the bytes spell but the text lacks, as after `>>` to a file in UTF-16. */
export function findUndecoded(bytes: Uint8Array, isKey: IsKey): LostLine | undefined {
  const read = findAssignments(decodeFile(bytes), isKey);
  const spelt = findAssignments(Buffer.from(bytes).toString('latin1'), isKey);
  const lost = spelt.find(({ name }) => name !== read.next().value?.name);
  if (lost === undefined) return undefined;
  return {
    line: decodeFile(bytes.subarray(0, lost.end)).split(/\r\n|\r|\n/).length,
    message: `${lost.name} is not read: it has another encoding than the start of the file. Save the file as UTF-8, and add the setting again`,
  };
}

/** The key that a line would set, if it were not the continuation of another line. */
function findKeyIn(line: string, isKey: IsKey): string | undefined {
  const name = KEY_WITH_VALUE.exec(line.replaceAll('\0', ''))?.[1];
  if (name === undefined || isKey(name)) return name;
  const [glued] = findAssignments(line, isKey);
  return glued?.name;
}

/** The guarded keys that stand before a `=`, also at the end of a longer word. */
function* findAssignments(text: string, isKey: IsKey): Generator<{ name: string; end: number }> {
  for (const { 0: whole, 1: letters = '', 2: equals, index } of text.matchAll(WORD)) {
    if (equals === undefined) continue;
    let name = letters.replaceAll('\0', '').slice(-KEY_LENGTH_MAX);
    while (name !== '' && !(isGuarded(name) && isKey(name))) name = name.slice(1);
    if (name !== '') yield { name, end: index + whole.length };
  }
}
