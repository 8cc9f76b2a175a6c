/**
 * The types of header fields: how a field is parsed and printed, whether it is required, its name
 * on the wire, and the resource it names. A header is a table of these.
 *
 * On the wire every field is text. An empty value means the same as a missing one, except for
 * required text, which may be empty: binary headers cannot distinguish the two.
 */

import { clampLong, type Int64, parseInt64, printLong } from '../bytes/int64.ts';
import { Failure } from '../failures/failures.ts';

export interface Field<T> {
  /** Throws `Failure` MalformedRequest, which calls the field `name`. */
  parse(raw: string, name: string): T;
  print(value: T): string;
  /** Completes "expected …" in messages. */
  readonly expected: string;
  readonly required: boolean;
  /** The key on the wire if it differs from the name. */
  readonly key?: string;
  /** The value names a resource, for which access is checked. */
  readonly resource?: 'topic' | 'group';
}

export const text: Field<string> = {
  parse: (raw) => raw,
  print: (value) => value,
  expected: 'text',
  required: true,
};

/** Read as in Java: everything except "true" is false. */
export const flag: Field<boolean> = {
  parse: (raw) => raw.toLowerCase() === 'true',
  print: String,
  expected: 'true or false',
  required: true,
};

export const int: Field<number> = {
  parse(raw, name) {
    const value = parseInt64(raw);
    if (typeof value === 'number' && value === (value | 0)) return value;
    throw malformed(name, raw, int.expected);
  },
  print: String,
  expected: 'a whole number of 32 bits',
  required: true,
};

/** 64 bits that are a quantity: see `int64.ts`. */
export const long: Field<number> = {
  parse: (raw, name) => clampLong(int64.parse(raw, name)),
  print: printLong,
  expected: 'a whole number of 64 bits',
  required: true,
};

/** The exact 64 bits of a value that a peer chooses. */
export const int64: Field<Int64> = {
  parse(raw, name) {
    const value = parseInt64(raw);
    if (value !== undefined) return value;
    throw malformed(name, raw, int64.expected);
  },
  print: printLong,
  expected: 'a whole number of 64 bits',
  required: true,
};

export const topic: Field<string> = { ...text, resource: 'topic' };
export const group: Field<string> = { ...text, resource: 'group' };

export type Boundary = 'LOWER' | 'UPPER';

/** Selects one of several messages with the same time. As in Java, the default is the lower bound. */
export const boundary: Field<Boundary> = {
  parse: (raw) => (raw.toUpperCase() === 'UPPER' ? 'UPPER' : 'LOWER'),
  print: (value) => value,
  expected: 'LOWER or UPPER',
  required: true,
};

/** Whether the messages of a topic have one tag or several. */
export const topicFilter: Field<string> = {
  parse(raw, name) {
    if (raw === 'SINGLE_TAG' || raw === 'MULTI_TAG') return raw;
    throw malformed(name, raw, topicFilter.expected);
  },
  print: (value) => value,
  expected: 'SINGLE_TAG or MULTI_TAG',
  required: true,
};

export function optional<T>(field: Field<T>): Field<T | undefined> {
  return {
    ...field,
    print: (value) => (value === undefined ? '' : field.print(value)),
    required: false,
  };
}

export function keyed<T>(key: string, field: Field<T>): Field<T> {
  return { ...field, key };
}

function malformed(name: string, raw: string, expected: string): Failure {
  const shown = raw.length > 40 ? `${raw.slice(0, 40)}…` : raw;
  return new Failure(
    'MalformedRequest',
    `Cannot read field "${name}": expected ${expected}, is "${shown}"`,
  );
}
