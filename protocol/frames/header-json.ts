/**
 * The JSON header. It is written as Java peers write it: members are sorted, and missing ones are left
 * out. The reader also accepts what other clients send: any order, missing members, numbers as strings
 * and strings as numbers.
 */

import { DEPTH_MAX, isTooDeep, type Json, parseLenient, printJson } from '../json/json.ts';
import { quoteJson } from '../json/json-quote.ts';
import { hasMoreValues } from '../json/json-values.ts';
import {
  type CommandHeader,
  HEADER_MAX,
  MalformedFrame,
  NO_FIELDS,
  type WireFields,
} from './command-header.ts';
import { JAVA, languageCode, languageName } from './peer-software.ts';

/** A header up to this length cannot overflow the stack, so its nesting depth is not checked. */
const SHORT_CHARACTERS = 2048;

export function decodeJsonHeader(header: Buffer): CommandHeader {
  if (hasMoreValues(header, HEADER_MAX.values)) {
    throw new MalformedFrame(`Header has more than ${HEADER_MAX.values} values`);
  }
  const text = header.toString('utf8');
  const json = parse(text);
  const { remark } = json;
  const decoded: { -readonly [K in keyof CommandHeader]: CommandHeader[K] } = {
    code: integer(json['code'], 'code'),
    language: language(json['language']),
    version: integer(json['version'], 'version'),
    opaque: integer(json['opaque'], 'opaque'),
    flag: integer(json['flag'], 'flag'),
    fields: readFields(json['extFields'], text),
  };
  if (remark !== undefined && remark !== null) decoded.remark = asText(remark);
  return decoded;
}

export function encodeJsonHeader(command: CommandHeader): string {
  const { code, fields, flag, language, opaque, remark, version } = command;
  const extFields = fields === NO_FIELDS ? '' : `,"extFields":${printFields(fields)}`;
  const remarkText = remark === undefined ? '' : `,"remark":${quoteJson(remark)}`;
  return (
    `{"code":${code}${extFields},"flag":${flag},"language":"${languageName(language)}"` +
    `,"opaque":${opaque}${remarkText},"serializeTypeCurrentRPC":"JSON","version":${version}}`
  );
}

function printFields(fields: WireFields): string {
  let text = '{';
  for (const key in fields) {
    if (text.length > 1) text += ',';
    text += `${quoteJson(key)}:${quoteJson(fields[key] ?? '')}`;
  }
  return `${text}}`;
}

function parse(text: string): Record<string, unknown> {
  if (text.length > SHORT_CHARACTERS && isTooDeep(text)) throw tooDeep();
  try {
    const json: unknown = JSON.parse(text);
    if (isObject(json)) return json;
  } catch (error) {
    throw new MalformedFrame('Header is not JSON', { cause: error });
  }
  throw new MalformedFrame('Header is not a JSON object');
}

function tooDeep(): MalformedFrame {
  return new MalformedFrame(`Header is nested deeper than ${DEPTH_MAX} levels`);
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function integer(value: unknown, name: string): number {
  if (value === undefined || value === null) return 0;
  const number = typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
  if (typeof number === 'number' && (number | 0) === number) return number | 0;
  throw new MalformedFrame(
    `Member "${name}" of the header is ${JSON.stringify(value).slice(0, 40)}, expected a 32-bit integer`,
  );
}

function language(value: unknown): number {
  if (typeof value === 'string') return languageCode(value);
  return typeof value === 'number' ? languageCode(languageName(value)) : JAVA;
}

function readFields(value: unknown, text: string): WireFields {
  if (value === undefined || value === null) return NO_FIELDS;
  if (!isObject(value)) throw new MalformedFrame('Member "extFields" of the header is no object');
  for (const key in value) {
    if (typeof value[key] !== 'string') return convertFields(value, text);
  }
  return value as WireFields;
}

/** Some clients send numbers and booleans instead of text. Null means that the field is missing. */
function convertFields(value: Record<string, unknown>, text: string): WireFields {
  const exact = Object.values(value).some(isInexact) ? parseKeepingDigits(text) : value;
  const fields: [string, string][] = [];
  for (const [key, member] of Object.entries(exact)) {
    if (member !== null) fields.push([key, asText(member)]);
  }
  return Object.fromEntries(fields);
}

function isInexact(value: unknown): boolean {
  return typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER;
}

/** Parses the header's fields again, without rounding large integers. */
function parseKeepingDigits(text: string): Record<string, unknown> {
  if (isTooDeep(text)) throw tooDeep();
  const json = parseLenient(text);
  const fields = isObject(json) ? json['extFields'] : undefined;
  return isObject(fields) ? fields : {};
}

function asText(value: unknown): string {
  return typeof value === 'string' ? value : printJson(value as Json);
}
