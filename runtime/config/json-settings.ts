/** Reads a JSON file of settings, such as `rmq-proxy.json`: one object with plain values. */
import { decodeFile, findMisreadLine, NOT_UTF8 } from '../mod.ts';
import type { FileReading, SettingsFile } from './settings-file.ts';

/**
 * Matches comments, which RocketMQ's parser allows, as it allows a comma before the closing brace.
 * These patterns also match an unterminated string or comment. Otherwise the regex would scan that text
 * again from each of its characters.
 */
const COMMENTS = /\/\/.*|\/\*[^]*?\*\/|("(?:[^"\\]|\\.)*"?|\/\*[^]*)/g;
const LAST_COMMA = /,(?=\s*\}\s*$)/;
const TOKENS = /"(?:[^"\\]|\\.)*"?|[\n[\]{}]/g;
/** Nesting is limited because `JSON.stringify` is recursive. */
const DEPTH_MAX = 100;

export function readJsonSettings({ name, text }: SettingsFile): FileReading {
  const source = (typeof text === 'string' ? text : decodeFile(text))
    .replace(COMMENTS, (comment, quoted?: string) => quoted ?? comment.replace(/[^\n]/g, ' '))
    .replace(LAST_COMMA, ' ');
  const misread = findMisreadLine(source);
  if (misread !== undefined) {
    return {
      settings: [],
      problems: [{ place: `${name}:${misread}`, message: NOT_UTF8 }],
      notes: [],
    };
  }
  const lines = findLines(source);
  const parsed = lines ? parseObject(source) : `it is nested deeper than ${DEPTH_MAX} levels`;
  if (typeof parsed === 'string') {
    const message = `${parsed}; expected a JSON object, such as {"namesrvAddr": "127.0.0.1:9876"}`;
    return { settings: [], problems: [{ place: name, message }], notes: [] };
  }
  const settings = Object.entries<unknown>(parsed)
    .filter(([, value]) => value !== null)
    .map(([key, value]) => ({
      key,
      raw: typeof value === 'string' ? value : JSON.stringify(value),
      place: `${name}:${lines?.get(`"${key}"`) ?? 1}`,
    }));
  return { settings, problems: [], notes: [] };
}

/** The line on which each quoted string first appears; undefined if the file is nested too deeply. */
function findLines(source: string): Map<string, number> | undefined {
  const lines = new Map<string, number>();
  let line = 1;
  let depth = 0;
  for (const [token] of source.matchAll(TOKENS)) {
    if (token === '\n') line++;
    else if ('[{'.includes(token)) depth++;
    else if (']}'.includes(token)) depth--;
    else if (!lines.has(token)) lines.set(token, line);
    if (depth > DEPTH_MAX) return undefined;
  }
  return lines;
}

/** Returns the object, or a text that says why it cannot be read. */
function parseObject(source: string): Record<string, unknown> | string {
  if (source.trim() === '') return {};
  try {
    const value: unknown = JSON.parse(source);
    const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
    return isObject ? (value as Record<string, unknown>) : 'the file holds another kind of value';
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    const message = error.message.replace(/\s+/g, ' ');
    // A message with this ending quotes the text around the error, and that text may be a secret.
    const mayTellSecret = message.endsWith('not valid JSON');
    return mayTellSecret ? 'a value is not valid JSON: texts need double quotes' : message;
  }
}
