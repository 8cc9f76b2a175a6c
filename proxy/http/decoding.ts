/** Turns the query and the body of a request into values of JSON, which `fields.ts` then checks. */
import { isUtf8 } from 'node:buffer';
import { quoted, StatusError } from '../api/status.ts';
import { type Fields, refuseName } from './fields.ts';

/** As many as a gRPC request may have fields. `JSON.parse` needs up to a hundred bytes for each. */
const VALUES_MAX = 200_000;
const MEMBER = /^(\w+)\[(.*)\]$/s;
const [QUOTE, BACKSLASH, COMMA, BRACKET, BRACE] = Buffer.from('"\\,[{');

export function decodeQuery(query: string, fields: Fields): Record<string, unknown> {
  const values: Record<string, unknown> = {};
  if (query === '') return values;
  const texts = new Map<string, string[]>();
  for (const part of query.split('&')) {
    if (part === '') continue;
    const split = part.includes('=') ? part.indexOf('=') : part.length;
    const name = decodeText(part.slice(0, split).replaceAll('+', ' '));
    const known = texts.get(name) ?? [];
    known.push(decodeText(part.slice(split + 1).replaceAll('+', ' ')));
    texts.set(name, known);
  }
  for (const [name, given] of texts) addParameter(values, fields, name, given);
  return values;
}

function addParameter(
  values: Record<string, unknown>,
  fields: Fields,
  whole: string,
  texts: readonly string[],
): void {
  const [, name = whole, member] = MEMBER.exec(whole) ?? [];
  const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
  if (field === undefined) refuseName(whole, fields);
  if ((field.schema['type'] === 'object') !== (member !== undefined)) {
    const expected = member === undefined ? `${name}[NAME]=VALUE` : `${name}=VALUE`;
    throw new StatusError('BAD_REQUEST', `Cannot read ${quoted(whole)}: expected ${expected}`);
  }
  // A list is no text, so a name that must not be repeated is refused later.
  const value = field.fromQuery?.(texts) ?? (texts.length === 1 ? texts[0] : texts);
  if (member === undefined) values[name] = value;
  else ((values[name] ??= Object.create(null)) as Record<string, unknown>)[member] = value;
}

/** Reads UTF-8 from percent escapes, and from characters that stand for bytes. */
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
  if (!isUtf8(body)) refuseJson('expected UTF-8');
  if (body.length > VALUES_MAX && countValues(body) > VALUES_MAX) {
    refuseJson(`expected at most ${VALUES_MAX} values`);
  }
  try {
    return JSON.parse(body.toString());
  } catch (error) {
    // The rest of the message repeats the body, which must not reach the log.
    const position = /at position \d+/.exec((error as Error).message)?.[0] ?? 'somewhere';
    return refuseJson(body.length === 0 ? 'it is empty' : `it is malformed ${position}`);
  }
}

/** Stops soon after the limit. */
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
