/**
 * Reads a CloudEvent in the binary or the structured mode of its HTTP binding. The message has the
 * layout of the RocketMQ binding in the CloudEvents SDK for Java: each attribute is a property with
 * the prefix `CE_`, and `CE_contenttype` says what the body is.
 */
import type { RequestHead } from '../../network/grpc/mod.ts';
import { quoted, StatusError } from '../api/status.ts';
import { decodeJson, decodeText } from './decoding.ts';
import type { Pair } from './fields.ts';

export const ATTRIBUTE_PREFIX = 'ce-';
const STRUCTURED = /^application\/cloudevents(?:\+|\s*;|$)/i;
const IN_JSON = /^application\/cloudevents\+json(?:\s*;|$)/i;
const REQUIRED = ['id', 'source', 'type'];
/** JSON members that become no property. They are data, or would be mistaken for `CE_contenttype`. */
const LEFT_OUT = ['data', 'data_base64', 'datacontenttype', 'contenttype'];
/** A message cannot be empty, so the RocketMQ binding gives this body to an event without data. */
const NO_DATA = Buffer.of(0);

export interface CloudEvent {
  readonly properties: Pair[];
  readonly body: Buffer;
}

/** Undefined if the request is not a CloudEvent. A structured event is stored whole and unchanged. */
export function findCloudEvent(
  headers: RequestHead['headers'],
  body: Buffer,
): CloudEvent | undefined {
  const type = headers.get('content-type');
  const isStructured = type !== undefined && STRUCTURED.test(type);
  const attributes = isStructured ? attributesInBody(type, body) : attributesInHeaders(headers);
  if (attributes === undefined) return undefined;
  requireComplete(attributes);
  const properties = type === undefined ? [] : [{ key: 'CE_contenttype', value: type }];
  for (const [name, value] of attributes) {
    if (LEFT_OUT.includes(name)) continue;
    if (!/^[a-z\d]+$/.test(name)) {
      refuse(`expected small letters and digits in the name of an attribute, is ${quoted(name)}`);
    }
    properties.push({ key: `CE_${name}`, value });
  }
  return { properties, body: body.length === 0 ? NO_DATA : body };
}

function attributesInHeaders(headers: RequestHead['headers']): Map<string, string> | undefined {
  let attributes: Map<string, string> | undefined;
  for (const [name, value] of headers) {
    if (!name.startsWith(ATTRIBUTE_PREFIX)) continue;
    attributes ??= new Map();
    attributes.set(name.slice(ATTRIBUTE_PREFIX.length), decodeAttribute(value));
  }
  return attributes;
}

/** Accepts an unescaped percent sign, which some SDKs send although the binding forbids it. */
function decodeAttribute(value: string): string {
  return decodeText(value.replaceAll(/%(?![\da-f]{2})/gi, '%25'));
}

function attributesInBody(type: string, body: Buffer): Map<string, string> {
  if (!IN_JSON.test(type)) refuse(`expected application/cloudevents+json, is ${quoted(type)}`);
  const event = decodeJson(body);
  if (typeof event !== 'object' || event === null || Array.isArray(event)) {
    refuse('expected an object');
  }
  const attributes = new Map<string, string>();
  for (const [name, value] of Object.entries(event) as [string, string | object | null][]) {
    if (value === null || LEFT_OUT.includes(name)) continue;
    if (typeof value === 'object') refuse(`expected no object or list in ${quoted(name)}`);
    attributes.set(name, String(value).toWellFormed());
  }
  return attributes;
}

function requireComplete(attributes: ReadonlyMap<string, string>): void {
  const version = attributes.get('specversion') ?? '';
  if (version !== '1.0') refuse(`expected the specversion "1.0", is ${quoted(version)}`);
  for (const name of REQUIRED) if (!attributes.get(name)) refuse(`expected the attribute ${name}`);
}

function refuse(reason: string): never {
  throw new StatusError('BAD_REQUEST', `Cannot read the CloudEvent: ${reason}`);
}
