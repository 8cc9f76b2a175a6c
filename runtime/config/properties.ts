/**
 * Java's `.properties` syntax, as `java.util.Properties` reads and writes it: comments with `#` and
 * `!`; `=`, `:` or blanks between key and value; `\` escapes; continued lines. Each entry keeps the
 * number of its first line, so that an error can name its place.
 */
import { Properties } from 'properties-file/parser';

export interface Entry {
  readonly key: string;
  readonly value: string;
  /** The number of the entry's first line, counted from 1. */
  readonly line: number;
  /** The number of the first line after the entry. */
  readonly next: number;
}

export interface Parsed {
  readonly entries: readonly Entry[];
  readonly malformed: readonly { readonly line: number; readonly message: string }[];
}

const LINE_END = /\r\n|\r|\n/;
/** Matches any escape. Its group is set for a `\u` without its digits, which may go on in the next line. */
const ESCAPE = /\\(?:(u)(?!(?:(?:\\\n[ \t\f]*)*[\da-fA-F]){4})|[^])/g;
const MALFORMED = '\\u is not followed by four hexadecimal digits';

export function parseProperties(text: string): Parsed {
  // The library throws at a malformed escape and names no line, so it gets the text without them.
  const lines = text.split(LINE_END);
  const mended = lines
    .join('\n')
    .replace(ESCAPE, (whole, u?: string) => u ?? whole)
    .split('\n');
  const entries = new Properties(mended.join('\n'))
    .getProperties()
    // A line with only a backslash is no entry.
    .filter(({ key, separatorChar }) => key !== '' || separatorChar !== undefined)
    .map(({ key, value, startingLineNumber, endingLineNumber }) => {
      return { key, value, line: startingLineNumber, next: endingLineNumber + 1 };
    });
  const isMalformed = ({ line, next }: Entry): boolean =>
    mended.slice(line - 1, next - 1).some((one, at) => one !== lines[line - 1 + at]);
  const malformed = entries.filter(isMalformed).map(({ line }) => ({ line, message: MALFORMED }));
  return { entries, malformed };
}

/** Formats entries as a file, with escapes: `parseProperties` returns the same entries. */
export function formatProperties(entries: Iterable<readonly [string, string]>): string {
  return [...entries].map(([key, value]) => `${escapeKey(key)}=${escapeValue(value)}\n`).join('');
}

/** Formats entries as RocketMQ's servers answer: sorted by key, without escapes. */
export function formatAnswer(entries: Iterable<readonly [string, string]>): string {
  return [...entries]
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .map(([key, value]) => `${key}=${value}\n`)
    .join('');
}

/**
 * Applies `changes` to the file and leaves the rest as written, including comments and order. A
 * repeated key is kept once; a new key is added at the end.
 */
export function editProperties(text: string, changes: ReadonlyMap<string, string>): string {
  const physical = text.split(LINE_END);
  if (physical.at(-1) === '') physical.pop();
  const { entries } = parseProperties(text);
  const places = new Map(entries.map(({ key, line }) => [key, line]));
  const kept: (string | string[])[] = [];
  let copied = 0;
  for (const { key, line, next } of entries) {
    const value = changes.get(key);
    if (value === undefined) continue;
    kept.push(physical.slice(copied, line - 1));
    if (places.get(key) === line) kept.push(`${escapeKey(key)}=${escapeValue(value)}`);
    copied = next - 1;
  }
  kept.push(physical.slice(copied));
  const added = [...changes].filter(([key]) => !places.has(key));
  // A backslash at the end of the file would swallow the first new line.
  if (added.length > 0 && physical.at(-1)?.endsWith('\\') === true) kept.push('');
  return (
    kept
      .flat()
      .map((line) => `${line}\n`)
      .join('') + formatProperties(added)
  );
}

function escapeKey(key: string): string {
  return escape(key).replaceAll(' ', '\\ ');
}

/** In a value, only a leading blank needs an escape. */
function escapeValue(value: string): string {
  return escape(value).replace(/^ /, '\\ ');
}

function escape(plain: string): string {
  return plain
    .replace(/[\\=:#!]/g, '\\$&')
    .replace(/[\t\n\r\f]/g, (blank) => ({ '\t': '\\t', '\n': '\\n', '\r': '\\r' })[blank] ?? '\\f')
    .replace(/[^\x20-\x7e]/g, (character) => {
      return `\\u${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`;
    });
}
