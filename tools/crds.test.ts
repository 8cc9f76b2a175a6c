import { describe, expect, test } from 'vitest';
import { crds } from './crds.ts';

/** `kubectl apply` stores a copy in an annotation, which may have 256 KiB. The rest is for later fields. */
const BYTES_MAX = 230 * 1024;

type Json = Readonly<Record<string, unknown>>;

const record = (value: unknown): Json => (value ?? {}) as Json;

/** All schemas within `schema`, with their paths. */
function* schemas(schema: Json, path = ''): Generator<readonly [string, Json]> {
  yield [path, schema];
  for (const [name, field] of Object.entries(record(schema['properties']))) {
    yield* schemas(record(field), `${path}.${name}`);
  }
  if (schema['items'] !== undefined) yield* schemas(record(schema['items']), `${path}[]`);
  if (schema['additionalProperties'] !== undefined) {
    yield* schemas(record(schema['additionalProperties']), `${path}{}`);
  }
}

function at(schema: Json, path: string): Json | undefined {
  return path
    .split('.')
    .slice(1)
    .reduce<Json | undefined>((inner, step) => {
      const field = record(inner?.['properties'])[step] ?? inner?.['additionalProperties'];
      return field === undefined ? undefined : record(field);
    }, schema);
}

describe.each(crds().map((crd) => [crd.spec.names.kind, crd] as const))('%s', (_kind, crd) => {
  const [oldest, version] = crd.spec.versions;
  const root: Json = version?.schema.openAPIV3Schema ?? {};
  const all = [...schemas(root)];

  test('is small enough for a plain `kubectl apply`', () => {
    // Go writes each of these characters as an escape of six.
    const text = JSON.stringify(crd).replaceAll(/[<>&]/g, '\\u0000');
    expect(Buffer.byteLength(text)).toBeLessThan(BYTES_MAX);
  });

  test('both versions differ only in descriptions, so they need no conversion', () => {
    const apartFrom = ['description', 'name', 'storage'];
    const [oldText, newText] = [oldest, version].map((one) =>
      JSON.stringify(one, (key, value: unknown) =>
        apartFrom.includes(key) && typeof value !== 'object' ? undefined : value,
      ),
    );
    expect(oldText).toBe(newText);
    expect(oldest).toMatchObject({ name: 'v1alpha1', storage: true });
    expect(version).toMatchObject({ name: 'v1', storage: false });
  });

  test('every schema has a type, and nothing that a structural schema may not have', () => {
    for (const [path, schema] of all) {
      expect(schema['type'], path).toBeTypeOf('string');
      for (const keyword of [
        'const',
        'expected',
        'propertyNames',
        'uniqueItems',
        'anyOf',
        '$ref',
      ]) {
        expect(schema, path).not.toHaveProperty(keyword);
      }
      expect(schema['additionalProperties'], path).not.toBe(false);
    }
  });

  test('every field says what it means', () => {
    const referred = all
      .filter(([, { description }]) => String(description).includes('are described at'))
      .map(([path]) => `${path}.`);
    const silent = all.filter(([path, { description }]) => {
      if (referred.some((block) => path.startsWith(block))) return false;
      return /^\.(?:spec|status)\..*[a-zA-Z]$/.test(path) && typeof description !== 'string';
    });
    expect(silent.map(([path]) => path)).toEqual([]);
  });

  test('what is asked for has no default, and what has one fits in a list with keys', () => {
    for (const [path, { properties, required = [] }] of all) {
      for (const name of required as readonly string[]) {
        expect(record(record(properties)[name]), `${path}.${name}`).not.toHaveProperty('default');
      }
    }
    for (const [path, schema] of all) {
      const keys = schema['x-kubernetes-list-map-keys'] as readonly string[] | undefined;
      if (keys === undefined) continue;
      expect(record(schema['items'])['required'], path).toEqual(expect.arrayContaining([...keys]));
      expect(schema['maxItems'], path).toBeTypeOf('number');
    }
  });

  test('every rule says why, and of which field', () => {
    for (const [path, schema] of all) {
      for (const rule of (schema['x-kubernetes-validations'] ?? []) as readonly Json[]) {
        expect(rule['message'], path).toMatch(/^\S.{10,}$/);
        const { fieldPath = '' } = rule as { readonly fieldPath?: string };
        expect(at(schema, fieldPath), fieldPath).toBeDefined();
      }
    }
  });

  test('columns and scale read fields that there are', () => {
    const { additionalPrinterColumns: columns = [], subresources } = version ?? {};
    const scale: object = subresources?.scale ?? {};
    const paths = [...columns.map(({ jsonPath }) => jsonPath), ...Object.values(scale)]
      .map((path) => String(path).replaceAll(/\[[^\]]*\].*$/g, ''))
      .filter((path) => !path.startsWith('.metadata'));
    expect(paths.filter((path) => at(root, path) === undefined)).toEqual([]);
  });
});

test('no two kinds share a name', () => {
  const names = crds().flatMap(({ spec: { names } }) => [
    names.plural,
    names.singular,
    ...names.shortNames,
  ]);
  expect(new Set(names).size).toBe(names.length);
});
