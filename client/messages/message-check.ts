/**
 * Checks the types and the names of a message's fields, for applications in plain JavaScript. Without
 * it, a `tag` in place of `tags` would be dropped, and no filter would match. A valid message costs no
 * allocation.
 */
import { Failure, NAME_SEPARATOR, PROPERTY_SEPARATOR } from '../../protocol/mod.ts';
import type { OutgoingMessage } from './message.ts';

interface Rule {
  readonly expected: string;
  readonly accepts: (value: unknown) => boolean;
}

const SEPARATORS = new RegExp(`[${String.fromCharCode(NAME_SEPARATOR, PROPERTY_SEPARATOR)}]`);

const text: Rule = { expected: 'a string', accepts: isText };
const number: Rule = { expected: 'a number', accepts: (value) => typeof value === 'number' };

const RULES: Readonly<Record<keyof OutgoingMessage, Rule>> = {
  topic: text,
  body: {
    expected: 'a string or a Buffer. For an object, use JSON.stringify',
    accepts: (value) => isText(value) || value instanceof Uint8Array,
  },
  tags: { expected: 'one string without the characters 1 and 2', accepts: isWord },
  keys: {
    expected: 'a string or a list of strings, without the characters 1 and 2',
    accepts: (value) => (Array.isArray(value) ? value.every(isKey) : isWord(value)),
  },
  messageGroup: text,
  priority: number,
  liteTopic: text,
  properties: { expected: 'a plain object whose values are strings', accepts: isTableOfTexts },
  flag: {
    expected: 'a whole number of 32 bits with a sign',
    accepts: (value) => typeof value === 'number' && (value | 0) === value,
  },
  delayMs: number,
  deliverAt: {
    expected: 'a Date or a number',
    accepts: (value) => typeof value === 'number' || value instanceof Date,
  },
  delayLevel: number,
  messageId: text,
  waitForStore: { expected: 'true or false', accepts: (value) => typeof value === 'boolean' },
};

const rules: ReadonlyMap<string, Rule> = new Map(Object.entries(RULES));

/** Other unknown fields are ignored, because a copy of a received message has many. */
const SLIPS: ReadonlyMap<string, keyof OutgoingMessage> = new Map([
  ['tag', 'tags'],
  ['key', 'keys'],
  ['value', 'body'],
  ['payload', 'body'],
  ['headers', 'properties'],
  ['props', 'properties'],
  ['delay', 'delayMs'],
  ['delayTimeLevel', 'delayLevel'],
  ['deliveryTimestamp', 'deliverAt'],
  ['shardingKey', 'messageGroup'],
]);

/** Throws a `Failure` that names the wrong field. */
export function requireMessage(message: unknown): void {
  const problem = findProblem(message);
  if (problem !== undefined) throw new Failure('IllegalMessage', `Cannot send: ${problem}`);
}

export function isMessage(message: unknown): boolean {
  return findProblem(message) === undefined;
}

function findProblem(message: unknown): string | undefined {
  if (typeof message !== 'object' || message === null || Array.isArray(message)) {
    return 'the message must be an object with a topic and a body';
  }
  const fields = message as Record<string, unknown>;
  for (const name in fields) {
    const problem = fields[name] === undefined ? undefined : findFieldProblem(fields, name);
    if (problem !== undefined) return problem;
  }
  if (fields['topic'] === undefined) return 'the message has no topic';
  return fields['body'] === undefined ? 'the message has no body' : undefined;
}

function findFieldProblem(fields: Record<string, unknown>, name: string): string | undefined {
  const rule = rules.get(name);
  if (rule?.accepts(fields[name]) === false) return `${name} must be ${rule.expected}`;
  const meant = rule === undefined ? SLIPS.get(name) : undefined;
  if (meant === undefined || fields[meant] !== undefined) return undefined;
  return `a message has no field ${name}, did you mean ${meant}?`;
}

function isText(value: unknown): value is string {
  return typeof value === 'string';
}

function isWord(value: unknown): boolean {
  return isText(value) && !SEPARATORS.test(value);
}

function isKey(value: unknown): boolean {
  return isWord(value) || typeof value === 'number';
}

/** A number or a boolean has one clear text, so it passes too. */
function hasText(value: unknown): boolean {
  return isText(value) || typeof value === 'number' || typeof value === 'boolean';
}

function isTableOfTexts(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || Symbol.iterator in value) return false;
  for (const name in value) if (!hasText(Reflect.get(value, name))) return false;
  return true;
}
