/**
 * Java's `.properties` syntax, as `java.util.Properties` reads and writes it: comments with `#` and
 * `!`; `=`, `:` or blanks between key and value; `\` escapes; continued lines. Each entry keeps the
 * number of its first line, so that an error can name its place.
 */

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

interface LogicalLine {
  readonly text: string;
  readonly line: number;
  /** The number of the first physical line after this logical line, counted from 1. */
  readonly next: number;
}

const ESCAPE = /\\(?:u([\da-fA-F]{4})|([^]))/g;
const ESCAPES: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };

export function parseProperties(text: string): Parsed {
  const entries: Entry[] = [];
  const malformed: { line: number; message: string }[] = [];
  for (const { text: joined, line, next } of logicalLines(text)) {
    const { key, value } = splitEntry(joined);
    for (const [escape] of `${key} ${value}`.matchAll(ESCAPE)) {
      if (escape !== '\\u') continue;
      malformed.push({ line, message: `${escape} is not followed by four hexadecimal digits` });
    }
    entries.push({ key: unescape(key), value: unescape(value), line, next });
  }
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
  const physical = text.split(/\r\n|\r|\n/);
  if (physical.at(-1) === '') physical.pop();
  const entries = [...logicalLines(text)].map((entry) => ({
    ...entry,
    key: unescape(splitEntry(entry.text).key),
  }));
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

/** Joins continued lines, and skips blank lines and comments. */
function* logicalLines(text: string): Generator<LogicalLine> {
  const physical = text.split(/\r\n|\r|\n/);
  let index = 0;
  while (index < physical.length) {
    const line = index + 1;
    let last = (physical[index++] ?? '').replace(/^[ \t\f]+/, '');
    if (last.startsWith('#') || last.startsWith('!')) continue;
    let joined = '';
    while (/(?<!\\)(?:\\\\)*\\$/.test(last)) {
      joined += last.slice(0, -1);
      last = index === physical.length ? '' : (physical[index++] ?? '').replace(/^[ \t\f]+/, '');
    }
    joined += last;
    // A continued line that contains only blanks is not an entry.
    if (joined !== '') yield { text: joined, line, next: index + 1 };
  }
}

/** Splits at the first unescaped separator. Key and value keep their escapes. */
function splitEntry(joined: string): { key: string; value: string } {
  let end = 0;
  while (end < joined.length && !/[=: \t\f]/.test(joined.charAt(end))) {
    end += joined.charAt(end) === '\\' ? 2 : 1;
  }
  const value = joined.slice(end).replace(/^[ \t\f]*[=:]?[ \t\f]*/, '');
  return { key: joined.slice(0, end), value };
}

function unescape(escaped: string): string {
  return escaped.replace(ESCAPE, (_whole, hex: string | undefined, letter: string | undefined) =>
    hex === undefined
      ? (ESCAPES[letter ?? ''] ?? letter ?? '')
      : String.fromCharCode(Number.parseInt(hex, 16)),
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
