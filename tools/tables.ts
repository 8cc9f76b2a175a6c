/**
 * Finds the tables for the reference pages where STYLE.md says that components keep them: options
 * in `config.ts`, or in `options.ts` if `config/` is a folder, and metrics in `metrics.ts`. So new
 * components need not be listed.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Options, Schema } from '../runtime/config/mod.ts';
import type { Rows } from '../runtime/metrics/mod.ts';
import { folderOf, mayImport } from './architecture.ts';
import { root } from './tree.ts';

export interface MetricsTable {
  readonly component: string;
  readonly rows: Rows;
}

/** The options of every role, by the role's name. */
export async function findSchemas(): Promise<Schema<Options>[]> {
  const modules = [...(await modulesNamed('config.ts')), ...(await modulesNamed('options.ts'))];
  return modules
    .flatMap(({ exports }) => exports.filter(isSchema))
    .sort(byName(({ role }) => role));
}

/** The metrics of every component, by the component's name. */
export async function findMetrics(): Promise<MetricsTable[]> {
  const modules = await modulesNamed('metrics.ts');
  return modules
    .flatMap(({ component, exports }) => {
      return exports.filter(isRows).map((rows) => ({ component, rows }));
    })
    .sort(byName(({ component }) => component));
}

async function modulesNamed(file: string) {
  const present = Object.keys(mayImport).filter((name) =>
    existsSync(join(root, folderOf(name), file)),
  );
  return Promise.all(
    present.map(async (component) => {
      const url = pathToFileURL(join(root, folderOf(component), file)).href;
      const exports = Object.values((await import(url)) as Record<string, unknown>);
      return { component, exports };
    }),
  );
}

function isSchema(value: unknown): value is Schema<Options> {
  return hasMembers(value, ['role', 'options', 'elsewhere']);
}

function isRows(value: unknown): value is Rows {
  if (typeof value !== 'object' || value === null) return false;
  const rows = Object.values(value);
  return rows.length > 0 && rows.every((row) => hasMembers(row, ['kind', 'doc', 'labels']));
}

function hasMembers(value: unknown, names: readonly string[]): boolean {
  return typeof value === 'object' && value !== null && names.every((name) => name in value);
}

function byName<T>(name: (item: T) => string): (left: T, right: T) => number {
  return (left, right) => (name(left) < name(right) ? -1 : 1);
}
