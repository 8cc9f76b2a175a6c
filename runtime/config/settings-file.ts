/**
 * Reads RocketMQ's properties file into settings with their places. Lines that look like comments
 * of other languages are skipped: RocketMQ reads them as unknown keys and ignores them too.
 */
import { decodeFile, isMisread, NOT_UTF8 } from '../mod.ts';
import type { Problem } from './config-error.ts';
import { findSwallowed, findUndecoded } from './lost-lines.ts';
import { type Entry, parseProperties } from './properties.ts';
import type { Note } from './remarks.ts';

export interface SettingsFile {
  readonly name: string;
  readonly text: string | Uint8Array;
}

export interface Setting {
  readonly key: string;
  readonly raw: string;
  readonly place: string;
  /** True if the line has no `=` after the key. It may be free text that begins with a password. */
  readonly mayBeNote?: boolean;
}

export interface FileReading {
  readonly settings: readonly Setting[];
  readonly problems: readonly Problem[];
  readonly notes: readonly Note[];
}

const ASSIGNMENT = /^\s*[^\s:=]+\s*=/;

/** Reads the file. Lines inside `<!-- -->` still count as settings if `isKey` accepts their key. */
export function readSettingsFile(
  { name, text }: SettingsFile,
  isKey: (name: string) => boolean,
): FileReading {
  const place = (line: number): string => `${name}:${line}`;
  const source = typeof text === 'string' ? text : decodeFile(text);
  const lines = source.split(/\r\n|\r|\n/);
  const { entries, malformed } = parseProperties(source);
  const comments = findComments(entries, isKey);
  const settings = entries.filter((entry) => !comments.has(entry));
  // One problem is enough, because one remedy mends the whole file.
  const misread = settings.filter(({ key, value }) => isMisread(key + value)).slice(0, 1);
  const undecoded = typeof text === 'string' ? undefined : findUndecoded(text, isKey);
  const lost = [...(undecoded ? [undecoded] : []), ...findSwallowed(entries, lines, isKey)];
  return {
    settings: settings
      .filter(({ key, value }) => !isMisread(key + value))
      .map(({ key, value, line }) => ({
        key,
        raw: value,
        place: place(line),
        mayBeNote: !ASSIGNMENT.test(lines[line - 1] ?? ''),
      })),
    problems: [
      ...[...malformed, ...lost].map(({ line, message }) => ({ place: place(line), message })),
      ...misread.map(({ line }) => ({ place: place(line), message: NOT_UTF8 })),
    ],
    notes: notesOn([...comments].map(({ line }) => place(line))),
  };
}

function findComments(entries: readonly Entry[], isKey: (name: string) => boolean): Set<Entry> {
  let isInside = false;
  return new Set(
    entries.filter(({ key, value }) => {
      isInside ||= key.startsWith('<!--');
      const isComment = /^(?:;|\/\/|<!--)/.test(key) || (isInside && !isKey(key));
      if (`${key} ${value}`.includes('-->')) isInside = false;
      return isComment;
    }),
  );
}

function notesOn(places: readonly string[]): Note[] {
  if (places.length === 0) return [];
  return [
    { level: 'info', sentence: 'Lines read as comments, which begin with #', facts: { places } },
  ];
}
