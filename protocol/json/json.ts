/**
 * Reads and writes JSON as Java peers write it: numbers as keys without quotes (`{0:"a"}`), objects as
 * keys (`{{"queueId":1}:5}`), single quotes, 64-bit integers.
 *
 * `parseLenient` reads all of that. A key that is an object becomes its JSON text, a form that some
 * peers also send. Integers beyond 2^53 become bigints. Integers beyond 64 bits stay floating-point
 * numbers, so code that expects an integer refuses them.
 */
import { parseInt64, printLong } from '../bytes/int64.ts';
import { quoteJson, quoteJsonAscii } from './json-quote.ts';

export type Json = null | boolean | number | bigint | string | Json[] | JsonObject;
export interface JsonObject {
  [key: string]: Json;
}

/** Deeper nesting is refused: no body needs it, and the parser is recursive. */
export const DEPTH_MAX = 100;
/** For texts of at least this length, the faster `JSON.parse` is tried first, although it may fail. */
const LARGE_CHARACTERS = 1024;
/** Integers with up to this many digits are exact as JavaScript numbers. */
const EXACT_DIGITS = 15;
const PLAIN_MEMBER = { configurable: true, enumerable: true, writable: true };

export function parseLenient(text: string): Json {
  if (text.length >= LARGE_CHARACTERS && isWithinLimits(text)) {
    try {
      // `JSON.parse` is five times as fast, and tables of topics are standard JSON.
      return JSON.parse(text) as Json;
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
  }
  return new LenientParser(text).parse();
}

const [QUOTE, BACKSLASH, OPEN, CLOSE] = Buffer.from('"\\{}');
/** Setting this bit turns a square bracket into a brace. */
const BRACE_BIT = 0x20;

/** Whether standard JSON is nested too deeply for recursive code, such as `JSON.stringify`. */
export function isTooDeep(text: string): boolean {
  return !isWithinLimits(text, Number.POSITIVE_INFINITY);
}

/** Whether standard JSON stays within `DEPTH_MAX` and has no number longer than `digitsMax` digits. */
function isWithinLimits(text: string, digitsMax = EXACT_DIGITS): boolean {
  let depth = 0;
  let digits = 0;
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at);
    digits = unit >= 0x30 && unit <= 0x39 ? digits + 1 : 0;
    if (unit === QUOTE) at = closingQuote(text, at);
    else if ((unit | BRACE_BIT) === OPEN) depth++;
    else if ((unit | BRACE_BIT) === CLOSE) depth--;
    if (depth > DEPTH_MAX || digits > digitsMax) return false;
  }
  return true;
}

/** Position of the closing quote of the string at `start`; at least `text.length` if it has none. */
function closingQuote(text: string, start: number): number {
  const quote = text.charCodeAt(start);
  let at = start + 1;
  while (at < text.length && text.charCodeAt(at) !== quote) {
    at += text.charCodeAt(at) === BACKSLASH ? 2 : 1;
  }
  return at;
}

class LenientParser {
  readonly #text: string;
  #position = 0;
  #depth = 0;
  #isInKey = false;

  constructor(text: string) {
    this.#text = text;
  }

  parse(): Json {
    const value = this.#value();
    if (this.#peek() !== '') throw this.#unexpected('the end');
    return value;
  }

  #value(): Json {
    const next = this.#peek();
    if (next === '{') return this.#nested(() => this.#object());
    if (next === '[') return this.#nested(() => this.#array());
    if (next === '"' || next === "'") return this.#string(next);
    return this.#word();
  }

  #nested<T>(read: () => T): T {
    this.#depth++;
    if (this.#depth > DEPTH_MAX) throw this.#unexpected(`at most ${DEPTH_MAX} levels`);
    this.#position++;
    const value = read();
    this.#depth--;
    return value;
  }

  #object(): JsonObject {
    const object: JsonObject = {};
    while (!this.#skip('}')) {
      const key = this.#key();
      if (!this.#skip(':')) throw this.#unexpected('":"');
      const value = this.#value();
      // A plain assignment of "__proto__" would not create a member.
      if (key === '__proto__') Object.defineProperty(object, key, { ...PLAIN_MEMBER, value });
      else object[key] = value;
      if (!this.#skip(',') && this.#peek() !== '}') throw this.#unexpected('"," or "}"');
    }
    return object;
  }

  #key(): string {
    const wasInKey = this.#isInKey;
    // Inside a key, refuse another object as key. Each nesting level would double the backslashes.
    if (wasInKey && /[[{]/.test(this.#peek())) throw this.#unexpected('a plain key inside a key');
    this.#isInKey = true;
    const key = this.#value();
    this.#isInKey = wasInKey;
    return typeof key === 'string' ? key : printJson(key);
  }

  #array(): Json[] {
    const array: Json[] = [];
    while (!this.#skip(']')) {
      array.push(this.#value());
      if (!this.#skip(',') && this.#peek() !== ']') throw this.#unexpected('"," or "]"');
    }
    return array;
  }

  #string(quote: string): string {
    const position = closingQuote(this.#text, this.#position);
    const start = ++this.#position;
    if (position >= this.#text.length) throw this.#unexpected(`a closing ${quote}`);
    this.#position = position + 1;
    const raw = this.#text.slice(start, position);
    return copyOf(raw.includes('\\') ? this.#unescaped(raw) : raw);
  }

  #unescaped(raw: string): string {
    return raw.replace(
      /\\(?:u([\da-fA-F]{4})|x([\da-fA-F]{2})|(.))/gs,
      (_all, unit: string | undefined, byte: string | undefined, character: string | undefined) => {
        const hex = unit ?? byte;
        if (hex !== undefined) return String.fromCharCode(Number.parseInt(hex, 16));
        const plain = escapes[character ?? ''];
        if (plain === undefined) throw this.#unexpected(`an escape, not "\\${character}",`);
        return plain;
      },
    );
  }

  #word(): Json {
    const match = /[-+.\w]+/y;
    match.lastIndex = this.#position;
    const word = match.exec(this.#text)?.[0] ?? '';
    const value = wordValue(word);
    if (value === undefined) throw this.#unexpected('a value');
    this.#position += word.length;
    return value;
  }

  /** The next character that is not white space; empty at the end. */
  #peek(): string {
    while (isSpace(this.#text.charCodeAt(this.#position))) this.#position++;
    return this.#text[this.#position] ?? '';
  }

  #skip(character: string): boolean {
    if (this.#peek() !== character) return false;
    this.#position++;
    return true;
  }

  #unexpected(expected: string): SyntaxError {
    const found = this.#text.slice(this.#position, this.#position + 20);
    return new SyntaxError(
      `Expected ${expected} at character ${this.#position}, found ${found === '' ? 'the end' : `"${found}"`}`,
    );
  }
}

/** V8 copies shorter slices of a text. Longer ones refer to the whole text, and keep it in memory. */
const SHARED_CHARACTERS_MIN = 13;

/** Returns an equal text that does not keep the text from which it was cut. */
export function copyOf(slice: string): string {
  return slice.length < SHARED_CHARACTERS_MIN ? slice : ` ${slice}`.slice(1);
}

const escapes: Readonly<Record<string, string>> = {
  '"': '"',
  "'": "'",
  '\\': '\\',
  '/': '/',
  '0': '\0',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

const words: Readonly<Record<string, Json>> = { true: true, false: false, null: null };

function wordValue(word: string): Json | undefined {
  if (/^\d{1,15}$/.test(word)) return Number(word);
  if (Object.hasOwn(words, word)) return words[word];
  // Java's writer puts a letter after some numbers: 5L, 1.5D.
  if (!/^-?\d+(?:\.\d*)?(?:[eE][-+]?\d+)?[LFDlfd]?$/.test(word)) return undefined;
  const number = Number.parseFloat(word);
  const digits = /^(-?\d+)[Ll]?$/.exec(word)?.[1];
  return digits === undefined ? number : (parseInt64(digits) ?? number);
}

function isSpace(unit: number): boolean {
  return unit === 0x20 || (unit >= 9 && unit <= 13);
}

/** A number that Java always writes with a fraction, even as `0.0`. */
export class Double {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}

/** A table whose values are converted only during printing, because there may be very many. */
export class PrintedTable {
  readonly #table: ReadonlyMap<string | number | object, unknown>;
  readonly #write: (value: never) => Printable;

  constructor(
    table: ReadonlyMap<string | number | object, unknown>,
    write: (value: never) => Printable,
  ) {
    this.#table = table;
    this.#write = write;
  }

  *[Symbol.iterator](): Generator<[string | number | object, Printable]> {
    for (const [key, value] of this.#table) yield [key, this.#write(value as never)];
  }
}

/** A list whose items are converted only during printing. */
export class PrintedList {
  readonly #items: Iterable<unknown>;
  readonly #write: (item: never) => Printable;

  constructor(items: Iterable<unknown>, write: (item: never) => Printable) {
    this.#items = items;
    this.#write = write;
  }

  *[Symbol.iterator](): Generator<Printable> {
    for (const item of this.#items) yield this.#write(item as never);
  }
}

/** Printable values: JSON, maps with any keys, doubles. Undefined members are left out. */
export type Printable =
  | Json
  | undefined
  | Double
  | PrintedList
  | PrintedTable
  | readonly Printable[]
  | ReadonlyMap<string | number | object, Printable>
  | { readonly [key: string]: Printable };

/** Prints standard JSON in ASCII with quoted, sorted map keys. New clients want routes this way. */
export function printStrict(value: Printable): string {
  return print(value, strict);
}

/** Prints standard JSON. Map keys are quoted and keep their order. */
export function printJson(value: Printable): string {
  return print(value, standard);
}

/** Prints the format of Java peers, which they need for maps whose keys are objects. */
export function printLegacy(value: Printable): string {
  return print(value, legacy);
}

interface Form {
  quote(text: string): string;
  key(key: string | number | object): string;
  readonly isSorted: boolean;
}

const standard: Form = {
  quote: quoteJson,
  key: (key) => quoteJson(typeof key === 'string' ? key : printJson(key as Printable)),
  isSorted: false,
};
const strict: Form = {
  quote: quoteJsonAscii,
  key: (key) => quoteJsonAscii(typeof key === 'string' ? key : printJson(key as Printable)),
  isSorted: true,
};
const legacy: Form = {
  quote: quoteJson,
  key: (key) => printLegacy(key as Printable),
  isSorted: false,
};

function print(value: Printable, form: Form): string {
  if (typeof value === 'string') return form.quote(value);
  if (typeof value === 'number') {
    return Number.isSafeInteger(value) ? printLong(value) : String(value);
  }
  if (typeof value !== 'object' || value === null) return String(value ?? null);
  if (value instanceof Double) return printDouble(value.value);
  if (Array.isArray(value) || value instanceof PrintedList) {
    return `[${[...value].map((item) => print(item, form)).join(',')}]`;
  }
  if (value instanceof Map || value instanceof PrintedTable) return printTable(value, form);
  return printObject(value as Readonly<Record<string, Printable>>, form);
}

function printDouble(value: number): string {
  if (!Number.isFinite(value)) return 'null';
  return String(value).replace(/^-?\d+$/, '$&.0');
}

function printTable(
  entries: Iterable<readonly [string | number | object, Printable]>,
  form: Form,
): string {
  const texts: string[] = [];
  for (const [key, item] of entries) texts.push(`${form.key(key)}:${print(item, form)}`);
  if (form.isSorted) texts.sort();
  return `{${texts.join(',')}}`;
}

/** Prints the members in sorted order, as Java does. */
function printObject(object: Readonly<Record<string, Printable>>, form: Form): string {
  const names = Object.keys(object);
  // Most objects already declare their members in sorted order.
  if (names.some((name, at) => at > 0 && name < (names[at - 1] as string))) names.sort();
  const texts: string[] = [];
  for (const name of names) {
    const member = object[name];
    if (member !== undefined) texts.push(`${form.quote(name)}:${print(member, form)}`);
  }
  return `{${texts.join(',')}}`;
}
