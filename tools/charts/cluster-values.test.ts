import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import Value from 'typebox/value';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { root } from '../tree.ts';
import { clusterValuesSchema } from './cluster-values.ts';

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

type Values = Readonly<Record<string, unknown>>;

const read = (path: string): string => readFileSync(join(root, 'charts', path), 'utf8');

/** The path of each field that is no block; `[]` stands for the entry of a list. */
function leavesOf({ properties, items }: Schema, path: readonly string[] = []): string[][] {
  if (items?.properties !== undefined) return leavesOf(items, [...path, '[]']);
  if (properties === undefined) return [[...path]];
  return Object.entries(properties).flatMap(([name, field]) => leavesOf(field, [...path, name]));
}

/** As `--set` does it: blocks are merged, and a list is replaced. */
function withLeaf(values: unknown, [step, ...rest]: readonly string[]): unknown {
  if (step === undefined) return values ?? 'set';
  if (step === '[]') return [withLeaf(undefined, rest)];
  const block = (values ?? {}) as Values;
  return { ...block, [step]: withLeaf(block[step], rest) };
}

/** The fields that the schema asks for when any one leaf is set. Wrong values do not matter here. */
function askedFor(schema: Schema, defaults: unknown): string[] {
  const asked = leavesOf(schema).flatMap((path) =>
    Value.Errors(schema, withLeaf(defaults, path)).flatMap((error) =>
      error.keyword === 'required'
        ? error.params.requiredProperties.map((name) => `${error.instancePath}/${name}`)
        : [],
    ),
  );
  return [...new Set(asked)].toSorted();
}

const bucketOf = (field: string): string[] =>
  [
    '',
    '/bucket',
    '/endpoint',
    '/podIdentity/endpoint',
    '/webIdentity/endpoint',
    '/webIdentity/roleArn',
  ].map((name) => `/${field}/s3${name}`);

describe('with any one value set,', () => {
  test('gantry-cluster asks only for fields that cannot have a default', () => {
    const schema = clusterValuesSchema();
    expect(leavesOf(schema)).toContainEqual(['monitoring', 'dashboards']);
    expect(askedFor(schema, parse(read('gantry-cluster/values.yaml')))).toEqual([
      ...bucketOf('backup'),
      '/brokerSets/0/name',
      '/dashboard/ingress/host',
      '/dashboard/oidc/clientId',
      '/dashboard/oidc/issuer',
      '/dashboard/route/gateway',
      '/dashboard/route/gateway/name',
      '/dashboard/route/host',
      '/external/ports/0/name',
      '/external/ports/0/port',
      '/external/type',
      '/restore/cluster',
      ...bucketOf('restore'),
      '/site/name',
      '/site/other',
      '/site/other/name',
      '/site/other/ports/0/name',
      '/site/other/ports/0/port',
      '/site/primary',
      '/site/secretName',
      '/telemetry/endpoint',
      ...bucketOf('tiering'),
    ]);
  });

  test('gantry-operator asks for no other', () => {
    const schema = JSON.parse(read('gantry-operator/values.schema.json')) as Schema;
    expect(leavesOf(schema)).toContainEqual(['monitoring', 'dashboards']);
    expect(askedFor(schema, parse(read('gantry-operator/values.yaml')))).toEqual([]);
  });
});
