/**
 * Generates other values for every field of a spec, from the schema of the CRD and the field's
 * current value: values that the schema allows, and values that it must refuse. In lists of
 * objects, the fields of the first item are changed. A field that is not set counts as having its
 * default.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { parse } from 'yaml';
import { NOBODY, samplesOf } from './samples.ts';

interface Schema {
  readonly type?: string;
  readonly enum?: readonly unknown[];
  readonly default?: unknown;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly maxLength?: number;
  readonly maxItems?: number;
  readonly minItems?: number;
  readonly pattern?: string;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
}

type Values = Readonly<Record<string, unknown>>;

export interface Mutation {
  /** For example `brokerSets[].storage.size`. */
  readonly field: string;
  readonly value: unknown;
  /** The schema allows the value; rules and the operator may still refuse it. */
  readonly isValid: boolean;
  /** The complete spec with that value. */
  readonly spec: object;
}

/** Values to try if the schema only says "text". */
const texts = ['other', '45s', '2Gi', '1.2.3', NOBODY, 'ROCKETMQ'];

/** The kinds whose defaults apply to parts of a cluster, which have no defaults of their own. */
const children: readonly [part: string, plural: string][] = [
  ['brokerSets[].', 'brokersets'],
  ['nameServer.', 'nameservers'],
  ['controller.', 'controllers'],
  ['proxy.', 'proxies'],
];

/** A rule asks for exactly one field of each row. */
const alternatives = [['secretName', 'webIdentity', 'podIdentity']];

export function mutationsOf(plural: string, spec: object): Mutation[] {
  const schema = schemaOf(plural);
  return fieldsOf(schema).flatMap(([field, inner]) => {
    const now = valueAt(spec, field) ?? defaultOf(plural, field);
    const valid = otherValues(inner, field, now);
    const wrong = wrongValues(inner);
    return [...valid, ...wrong].map((value, index) => ({
      field,
      value,
      isValid: index < valid.length,
      spec: withValue(schema, spec, field.split('.'), value) as object,
    }));
  });
}

/** Parsing a CRD for each field would stop this process, and the operator's proxy in it, for long. */
const schemas = new Map<string, Schema>();

function schemaOf(plural: string): Schema {
  const schema = schemas.get(plural) ?? readSchema(plural);
  schemas.set(plural, schema);
  return schema;
}

function readSchema(plural: string): Schema {
  const file = fileURLToPath(new URL(`../../../crds/${plural}.yaml`, import.meta.url));
  const crd = parse(readFileSync(file, 'utf8')) as {
    spec: { versions: { schema: { openAPIV3Schema: Schema } }[] };
  };
  const spec = crd.spec.versions[0]?.schema.openAPIV3Schema.properties?.['spec'];
  if (spec === undefined) throw new Error(`${plural} has no schema of a spec`);
  return spec;
}

/** All fields, including those that contain other fields. */
function fieldsOf(schema: Schema, path = ''): [field: string, schema: Schema][] {
  const inside = schema.items?.properties === undefined ? schema : schema.items;
  const here = inside === schema ? path : `${path}[]`;
  const below = Object.entries(inside.properties ?? {}).flatMap(([name, inner]) => {
    return fieldsOf(inner, here === '' ? name : `${here}.${name}`);
  });
  return path === '' ? below : [[path, schema], ...below];
}

function defaultOf(plural: string, field: string): unknown {
  const [part = '', child] = children.find(([start]) => field.startsWith(start)) ?? [];
  if (plural === 'rocketmqclusters' && child !== undefined) {
    return defaultOf(child, field.slice(part.length));
  }
  return fieldsOf(schemaOf(plural)).find(([name]) => name === field)?.[1].default;
}

function otherValues(schema: Schema, field: string, now: unknown): unknown[] {
  const samples = samplesOf(field);
  const isBlock = schema.properties !== undefined || schema.items?.properties !== undefined;
  const found = samples ?? (isBlock ? [] : [otherValue(schema, now)]);
  return found.filter((value) => value !== undefined && !isDeepStrictEqual(value, now));
}

function otherValue(schema: Schema, now: unknown): unknown {
  const { type, pattern, items } = schema;
  if (schema.enum !== undefined) return schema.enum.find((value) => value !== now);
  if (type === 'boolean') return now !== true;
  if (type === 'integer' || type === 'number') return otherNumber(schema, now);
  if (type === 'string') {
    const form = new RegExp(pattern ?? '');
    return texts.find((text) => form.test(text) && text !== now);
  }
  if (type === 'array') {
    const item = otherValue(items ?? {}, Array.isArray(now) ? now[0] : undefined);
    return item === undefined ? undefined : [item];
  }
  return type === 'object' ? { other: '1' } : undefined;
}

function otherNumber({ minimum = 0, maximum = Infinity }: Schema, now: unknown): number {
  const base = typeof now === 'number' ? now : minimum;
  return base + 1 <= maximum ? base + 1 : base - 1;
}

/** Values of another type, and values beyond each limit. */
function wrongValues(schema: Schema): unknown[] {
  const { type, minimum, maximum, maxLength, maxItems, minItems, pattern, items } = schema;
  const isText = type === 'string';
  return [
    isText ? { not: 'text' } : 'not of this type',
    schema.enum !== undefined && isText ? 'NoSuchWord' : undefined,
    minimum === undefined ? undefined : minimum - 1,
    maximum === undefined ? undefined : maximum + 1,
    maxLength === undefined ? undefined : 'x'.repeat(maxLength + 1),
    pattern === undefined ? undefined : ['!', ' '].find((text) => !new RegExp(pattern).test(text)),
    maxItems === undefined ? undefined : Array.from({ length: maxItems + 1 }, () => ({})),
    minItems === undefined ? undefined : [],
    items === undefined ? undefined : [wrongValues(items)[0]],
  ].filter((value) => value !== undefined);
}

function valueAt(values: unknown, field: string): unknown {
  return field.split('.').reduce<unknown>((inner, part) => {
    const next = (inner as Values | undefined)?.[part.replace('[]', '')];
    return part.endsWith('[]') ? (next as readonly unknown[] | undefined)?.[0] : next;
  }, values);
}

/** `values` with another value at the path. A new block gets all its required fields. */
function withValue(
  schema: Schema,
  values: unknown,
  [part = '', ...rest]: readonly string[],
  value: unknown,
): unknown {
  const name = part.replace('[]', '');
  const before = (values ?? required(schema, name)) as Values;
  const inner = schema.properties?.[name] ?? {};
  if (rest.length === 0) return { ...before, [name]: value };
  if (!part.endsWith('[]')) {
    return { ...before, [name]: withValue(inner, before[name], rest, value) };
  }
  const [first, ...others] = (before[name] ?? []) as readonly unknown[];
  const items = [withValue(inner.items ?? {}, first, rest, value), ...others];
  return { ...before, [name]: items };
}

/** `changed` is the field that the caller will set. */
function required(schema: Schema, changed = ''): Values {
  const open = alternatives.filter(
    (fields) => !fields.includes(changed) && fields.every((name) => schema.properties?.[name]),
  );
  const names = [...(schema.required ?? []), ...open.flatMap((fields) => fields.slice(0, 1))];
  const valueOf = (name: string, inner: Schema = {}): unknown =>
    inner.required === undefined
      ? (samplesOf(name)?.[0] ?? otherValue(inner, undefined))
      : required(inner);
  return Object.fromEntries(
    names
      .filter((name) => name !== changed)
      .map((name) => [name, valueOf(name, schema.properties?.[name])]),
  );
}
