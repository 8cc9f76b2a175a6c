/**
 * Schemas of simple values. Each is JSON Schema that the API server can check; `expected` describes
 * a pattern in words and is not part of the CRD.
 */
import Type, { type TSchema } from 'typebox';

interface FieldOptions {
  readonly description?: string;
  readonly default?: unknown;
}

export const quantity = (options: FieldOptions = {}) =>
  Type.String({
    pattern: '^[0-9]+(\\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$',
    expected: 'a quantity such as 20Gi',
    maxLength: 32,
    ...options,
  });

export const duration = (options: FieldOptions = {}) =>
  Type.String({
    pattern: '^(0|([0-9]+(ms|s|m|h))+)$',
    expected: 'a duration such as 30s, 10m or 1h30m',
    maxLength: 32,
    ...options,
  });

/** A name that becomes part of host names and labels. */
export const dnsLabel = (options: FieldOptions & { readonly maxLength?: number } = {}) =>
  Type.String({
    pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$',
    expected: 'lower-case letters, digits and inner dashes',
    maxLength: 63,
    ...options,
  });

export const dnsName = (description: string) =>
  Type.String({
    pattern: '^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$',
    expected: 'lower-case letters, digits, inner dashes and dots',
    maxLength: 253,
    description,
  });

export const oneOf = <Words extends string[]>(
  words: readonly [...Words],
  options: FieldOptions = {},
) => Type.Enum(words, { type: 'string', ...options });

export const integer = (min: number, max: number, options: FieldOptions = {}) =>
  Type.Integer({ minimum: min, maximum: max, ...options });

/** A string map, such as labels. Its size is limited, so that the API server can check all entries. */
export const textMap = (options: FieldOptions & { readonly maxProperties?: number } = {}) =>
  Type.Unsafe<Readonly<Record<string, string>>>({
    type: 'object',
    additionalProperties: { type: 'string', maxLength: 4096 },
    maxProperties: 256,
    ...options,
  });

/** A string map without size limits, for metadata that the API server checks itself. */
export const anyTextMap = (options: FieldOptions = {}) =>
  Type.Unsafe<Readonly<Record<string, string>>>({
    type: 'object',
    additionalProperties: { type: 'string' },
    ...options,
  });

export const time = (options: FieldOptions = {}) =>
  Type.String({ format: 'date-time', maxLength: 40, expected: 'a time', ...options });

/** A list whose entries have keys, so that each entry may have its own field manager. */
export const listMap = <Item extends TSchema>(
  item: Item,
  keys: readonly string[],
  options: FieldOptions & { readonly minItems?: number; readonly maxItems: number },
) =>
  Type.Array(item, {
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': keys,
    ...options,
  });

/**
 * A large Kubernetes type that is passed on unchecked. The API server checks it when the rendered
 * object is applied.
 */
export const opaque = (
  options: FieldOptions & { readonly properties?: Readonly<Record<string, TSchema>> } = {},
) =>
  Type.Unsafe<Readonly<Record<string, unknown>>>({
    type: 'object',
    'x-kubernetes-preserve-unknown-fields': true,
    ...options,
  });

export const opaqueList = (options: FieldOptions = {}) =>
  Type.Array(opaque(), { maxItems: 256, ...options });

// Durations in manifests: `30s`, `10m`, `1h30m`.

const FACTORS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };

export function parseDurationMs(text: string): number {
  if (text === '0') return 0;
  let totalMs = 0;
  for (const [, count = '', unit = ''] of text.matchAll(/(\d+)(ms|s|m|h)/g)) {
    totalMs += Number(count) * (FACTORS[unit] ?? 0);
  }
  return totalMs;
}
