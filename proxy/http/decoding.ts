/** Turns the query and the body of a request into values of JSON, which `fields.ts` then checks. */
import { isUtf8 } from 'node:buffer';
import { quoted, StatusError } from '../api/status.ts';
import { type Field, type Fields, refuseName } from './fields.ts';

/** Maximum number of values in a JSON body, as for gRPC. `JSON.parse` needs up to 100 bytes for each. */
const VALUES_MAX = 200_000;
const ESCAPED = /[%+\x80-\xff]/;
const MEMBER = /^(\w+)\[(.*)\]$/s;
const [QUOTE, BACKSLASH, COMMA, BRACKET, BRACE] = Buffer.from('"\\,[{');

/** A repeated name gives a list, which `fields.ts` refuses unless the field is a list. */
export function decodeQuery(query: string, fields: Fields): Record<string, unknown> {
  const values: Record<string, unknown> = {};
  const decode = ESCAPED.test(query) ? decodeWithSpaces : String;
  for (let at = 0; at < query.length;) {
    const next = query.indexOf('&', at);
    const part = query.slice(at, next < 0 ? query.length : next);
    const split = part.indexOf('=');
    at += part.length + 1;
    if (split >= 0) {
      addParameter(values, fields, decode(part.slice(0, split)), decode(part.slice(split + 1)));
    } else if (part !== '') addParameter(values, fields, decode(part), '');
  }
  return values;
}

function addParameter(
  values: Record<string, unknown>,
  fields: Fields,
  whole: string,
  text: string,
): void {
  const inBrackets = whole.endsWith(']') ? MEMBER.exec(whole) : null;
  const name = inBrackets?.[1] ?? whole;
  if (!Object.hasOwn(fields, name)) refuseName(whole, fields);
  const { schema, fromQuery } = fields[name] as Field;
  if ((schema['type'] === 'object') !== (inBrackets !== null)) {
    const expected = inBrackets === null ? `${name}[NAME]=VALUE` : `${name}=VALUE`;
    throw new StatusError('BAD_REQUEST', `Cannot read ${quoted(whole)}: expected ${expected}`);
  }
  if (inBrackets !== null) {
    add((values[name] ??= Object.create(null)) as typeof values, inBrackets[2] as string, text);
    return;
  }
  if (schema['type'] === 'array') values[name] ??= [];
  add(values, name, fromQuery === undefined ? text : fromQuery(text));
}

function add(values: Record<string, unknown>, name: string, value: unknown): void {
  const before = values[name];
  if (Array.isArray(before)) before.push(value);
  else values[name] = before === undefined ? value : [before, value];
}

function decodeWithSpaces(text: string): string {
  return decodeText(text.replaceAll('+', ' '));
}

/** Decodes UTF-8 from a text with percent escapes, in which each other character is one byte. */
export function decodeText(text: string): string {
  if (!/[%\x80-\xff]/.test(text)) return text;
  try {
    return decodeURIComponent(
      text.replaceAll(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`),
    );
  } catch {
    throw new StatusError(
      'BAD_REQUEST',
      `Cannot read ${quoted(text)}: expected UTF-8 with percent escapes, such as %25 for %`,
    );
  }
}

export function decodeJson(body: Buffer): unknown {
  if (body.length > VALUES_MAX && countValues(body) > VALUES_MAX) {
    refuseJson(`expected at most ${VALUES_MAX} values`);
  }
  // UTF-16 has zeros, and may be valid UTF-8 otherwise.
  if (!isUtf8(body) || body.includes(0)) refuseJson('expected UTF-8');
  try {
    return JSON.parse(body.toString().replace(/^\uFEFF/, ''));
  } catch (error) {
    // Use only the position. The rest of the error quotes the body, which must not reach the log.
    const position = /at position \d+/.exec((error as Error).message)?.[0] ?? 'somewhere';
    return refuseJson(body.length === 0 ? 'it is empty' : `it is malformed ${position}`);
  }
}

function countValues(json: Buffer): number {
  let count = 0;
  for (let at = 0; at < json.length && count <= VALUES_MAX; at++) {
    const byte = json[at];
    if (byte === COMMA || byte === BRACKET || byte === BRACE) count++;
    else if (byte === QUOTE) {
      for (at++; at < json.length && json[at] !== QUOTE; at++) if (json[at] === BACKSLASH) at++;
    }
  }
  return count;
}

function refuseJson(reason: string): never {
  throw new StatusError('BAD_REQUEST', `Cannot read the body as JSON: ${reason}`);
}
