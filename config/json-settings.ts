/** Reads a JSON file of settings, such as `rmq-proxy.json`: one object with plain values. */
import { decodeFile } from './file-encoding.ts';
import type { FileReading, SettingsFile } from './settings-file.ts';

/** RocketMQ's parser allows comments, and a comma before the closing brace. */
const COMMENTS = /("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[\s\S]*?\*\//g;
const LAST_COMMA = /,(?=\s*\}\s*$)/;

export function readJsonSettings({ name, text }: SettingsFile): FileReading {
  const source = (typeof text === 'string' ? text : decodeFile(text).text)
    .replace(COMMENTS, (comment, quoted?: string) => quoted ?? comment.replace(/[^\n]/g, ' '))
    .replace(LAST_COMMA, ' ');
  const parsed = parseObject(source);
  if (typeof parsed === 'string') {
    const message = `${parsed}; expected a JSON object, such as {"namesrvAddr": "127.0.0.1:9876"}`;
    return { settings: [], problems: [{ place: name, message }], notes: [] };
  }
  const lines = source.split('\n');
  const placeOf = (key: string): string =>
    `${name}:${
      Math.max(
        0,
        lines.findIndex((line) => line.includes(`"${key}"`)),
      ) + 1
    }`;
  const settings = Object.entries<unknown>(parsed)
    .filter(([, value]) => value !== null)
    .map(([key, value]) => ({
      key,
      raw: typeof value === 'string' ? value : JSON.stringify(value),
      place: placeOf(key),
    }));
  return { settings, problems: [], notes: [] };
}

/** The object, or why there is none. */
function parseObject(source: string): Record<string, unknown> | string {
  if (source.trim() === '') return {};
  try {
    const value: unknown = JSON.parse(source);
    const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
    return isObject ? (value as Record<string, unknown>) : 'the file holds another kind of value';
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    const message = error.message.replace(/\s+/g, ' ');
    // This kind of message quotes the text around the fault.
    const mayTellSecret = message.endsWith('not valid JSON');
    return mayTellSecret ? 'a value is not valid JSON: texts need double quotes' : message;
  }
}
