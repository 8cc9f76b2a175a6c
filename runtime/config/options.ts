/**
 * How an option is declared: one row says its type, bounds, default, whether it may change while
 * the process runs, and what it means. The loader, live changes, the reference page and the JSON
 * schema all read this row, so nothing is declared twice.
 *
 * Names and units are the same as in RocketMQ (milliseconds, hours or bytes, depending on the key).
 */
import { posix } from 'node:path';
import { type Address, formatAddress, parseAddress, splitAddresses } from '../mod.ts';

/** Facts about the machine, from which defaults such as `brokerName` follow. */
export interface Host {
  readonly name: string;
  /** An address of this machine that others can reach. */
  readonly address: string;
  /** The wildcard address: `::` if the machine has IPv6. The default is `0.0.0.0`. */
  readonly anyAddress?: string;
  readonly homeFolder: string;
  /** The base of relative paths. The default is `homeFolder`. */
  readonly workingFolder?: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** What a derived default is computed from: the host, and other options (resolved on demand). */
export interface DefaultInputs {
  readonly host: Host;
  text(option: string): string;
  integer(option: string): number;
}

/** A default that depends on something else; `says` describes it on the reference page. */
export interface Derived<T> {
  readonly says: string;
  of(known: DefaultInputs): T;
}

export type Reading<T> =
  /** If `value` differs from what the user wrote, `instead` gives the reason. */
  | { readonly value: T; readonly instead?: string }
  /** The setting is treated as if it were absent. The text gives the reason. */
  | { readonly ignored: string }
  /** What would be valid ("expected …") and, if known, why this value is not. */
  | { readonly expected: string; readonly because?: string | undefined };

export interface Option<T> {
  readonly type: string;
  readonly doc: string;
  /** Whether the option may change while the process runs. If so, read it again at each use. */
  readonly live: boolean;
  readonly fallback: T | Derived<T>;
  /** The allowed range or choices, for people; empty if every value of the type is allowed. */
  readonly bounds: string;
  readonly schema: Readonly<Record<string, unknown>>;
  read(raw: string): Reading<T>;
  print(value: T): string;
  /** Only for path options: resolves the configured text to a path on this machine. */
  readonly settle?: (value: string, host: Host) => string;
}

export type Options = Readonly<Record<string, Option<unknown>>>;

/** The values of a table of options. `live` options change in place, so do not copy their values. */
export type ConfigOf<T extends Options> = {
  readonly [Name in keyof T]: T[Name] extends Option<infer Value> ? Value : never;
};

interface Row<T> {
  readonly fallback: T | Derived<T>;
  readonly doc: string;
  readonly live?: boolean;
}

interface Bounded {
  readonly min: number;
  readonly max: number;
  /**
   * With `refused`, a value outside the bounds is an error. By default, as in RocketMQ, the value is
   * clamped to the nearest bound, or ignored if it does not fit the Java type.
   */
  readonly outside?: 'refused';
  /** The key's type in Java, if it is not `int`. */
  readonly java?: 'long';
}

export function integer(row: Row<number> & Bounded): Option<number> {
  return numeric({ ...row, type: 'integer' }, /^[+-]?\d+$/, String);
}

export function port(row: Row<number> & { readonly min?: number }): Option<number> {
  return integer({ min: 0, ...row, max: 65_535, outside: 'refused' });
}

export function number(row: Row<number> & Bounded): Option<number> {
  return numeric({ ...row, type: 'number' }, /^[+-]?\d+(?:\.\d+)?$/, String);
}

/** A whole number of bytes; people see it in KiB, MiB or GiB. */
export function bytes(row: Row<number> & Bounded): Option<number> {
  return numeric({ ...row, type: 'bytes' }, /^[+-]?\d+$/, showBytes);
}

/** Any text, or only text that matches `pattern`; `expected` describes the pattern in words. */
export function text(
  row: Row<string> & { readonly pattern?: RegExp; readonly expected?: string },
): Option<string> {
  const { pattern, expected = '' } = row;
  return {
    ...declared(row),
    type: 'text',
    bounds: expected,
    schema: { type: 'string', ...(pattern && { pattern: pattern.source }) },
    read: (raw) => (pattern && !pattern.test(raw) ? { expected } : { value: raw }),
    print: (value) => value,
  };
}

/** A file or a folder. As in RocketMQ, a relative path begins at the working folder. */
export function path(row: Row<string>): Option<string> {
  const expected = 'an absolute or a relative path, with "/"';
  return { ...text({ ...row, pattern: /^(?:\/|[^\\:]+$)/, expected }), settle: absolutePath };
}

/** Like `path`, for a comma-separated list, which may be empty. */
export function paths(row: Row<string>): Option<string> {
  const expected = 'paths with "/", separated by ","';
  return {
    ...text({ ...row, pattern: /^(?:\/|[^\\:]*$)/, expected }),
    settle: (list, host) =>
      list
        .split(',')
        .map((one) => one.trim())
        .flatMap((one) => (one === '' ? [] : absolutePath(one, host)))
        .join(','),
  };
}

function absolutePath(given: string, { homeFolder, workingFolder = homeFolder }: Host): string {
  // Do not normalize an absolute path, because `..` after a symbolic link leads somewhere else.
  if (given.startsWith('/')) return given.replace(/(?<!\/)\/+$/, '') || '/';
  return posix.resolve(workingFolder, given);
}

/** A text that is never shown. It is printed as an empty value. */
export function secret(row: Row<string>): Option<string> {
  return { ...text(row), type: 'secret', print: () => '' };
}

/** An address to listen on or to advertise. IPv6 may have brackets, as in Java. */
export function host(row: Parameters<typeof text>[0]): Option<string> {
  const option = text(row);
  return { ...option, read: (raw) => option.read(raw.replace(/^\[(.*)\]$/, '$1')) };
}

export function flag(row: Row<boolean>): Option<boolean> {
  return {
    ...declared(row),
    type: 'flag',
    bounds: '',
    schema: { type: 'boolean' },
    read: (raw) => {
      const lower = raw.toLowerCase();
      if (lower === 'true' || lower === 'false') return { value: lower === 'true' };
      return { expected: 'true or false' };
    },
    print: String,
  };
}

/** A flag of RocketMQ that has a third value here. */
export function flagOr<const Word extends string>(
  word: Word,
  row: Row<boolean | NoInfer<Word>>,
): Option<boolean | Word> {
  const bounds = `true, false, ${word}`;
  const plain = flag({ ...row, fallback: false });
  return {
    ...declared(row),
    type: 'choice',
    bounds,
    schema: { enum: [true, false, word] },
    read: (raw) => {
      const reading = raw === word ? { value: word } : plain.read(raw);
      return 'value' in reading ? reading : { expected: `one of ${bounds}` };
    },
    print: String,
  };
}

/** One of the given words; upper and lower case matter. */
export function oneOf<const Choice extends string>(
  choices: readonly Choice[],
  row: Row<NoInfer<Choice>> & {
    /** Choices that RocketMQ has but this version lacks, each with the reason. */
    readonly missing?: Readonly<Record<string, string>>;
  },
): Option<Choice> {
  const missing = new Map(Object.entries(row.missing ?? {}));
  const bounds = choices.join(', ');
  return {
    ...declared(row),
    type: 'choice',
    bounds,
    schema: { type: 'string', enum: choices },
    read: (raw) => {
      const value = choices.find((choice) => choice === raw);
      if (value !== undefined) return { value };
      return { expected: `one of ${bounds}`, because: missing.get(raw) };
    },
    print: (value) => value,
  };
}

export function addresses(row: Row<readonly Address[]>): Option<readonly Address[]> {
  return {
    ...declared(row),
    type: 'addresses',
    bounds: 'host:port;host:port…',
    schema: { type: 'string' },
    read: (raw) => {
      const parts = splitAddresses(raw);
      const value = parts
        .flatMap((part) => parseAddress(part) ?? [])
        .filter(({ port }) => port > 0);
      return value.length === parts.length
        ? { value }
        : { expected: 'addresses as host:port, separated by ";"' };
    },
    print: (value) => value.map(formatAddress).join(';'),
  };
}

export function isDerived<T>(fallback: T | Derived<T>): fallback is Derived<T> {
  return typeof fallback === 'object' && fallback !== null && 'says' in fallback;
}

/** Prints 1048576 as "1 MiB". A number that is not round stays unchanged. */
export function showBytes(count: number): string {
  const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];
  let size = count;
  let unit = 0;
  while (size >= 1024 && size % 1024 === 0 && unit < units.length - 1) {
    size /= 1024;
    unit++;
  }
  return `${size} ${units[unit]}`;
}

function declared<T>({ fallback, doc, live = false }: Row<T>) {
  return { fallback, doc, live };
}

function numeric(
  row: Row<number> & Bounded & { readonly type: string },
  form: RegExp,
  show: (value: number) => string,
): Option<number> {
  const { min, max, type } = row;
  const bounds = `${show(min)} to ${show(max)}`;
  const noun = { bytes: 'a whole number of bytes', integer: 'a whole number' }[type] ?? 'a number';
  return {
    ...declared(row),
    type,
    bounds,
    schema: { type: type === 'number' ? 'number' : 'integer', minimum: min, maximum: max },
    read: (raw) => {
      const value = form.test(raw) ? Number(raw) : Number.NaN;
      if (value >= min && value <= max) return { value };
      if (Number.isNaN(value) || row.outside === 'refused') {
        return { expected: `${noun}, ${bounds}` };
      }
      const bits = row.java === 'long' ? 64 : 32;
      if (value >= 2 ** (bits - 1) || value < -(2 ** (bits - 1))) {
        return { ignored: `it does not fit into ${bits} bits, and is passed over` };
      }
      const nearest = value < min ? min : max;
      return { value: nearest, instead: `${nearest} holds, as it can be ${bounds}` };
    },
    print: String,
  };
}
