/**
 * Writes every generated file. With `--check` it writes nothing, and exits with 1 if a file is
 * missing or outdated, or if a file exists that nothing generates.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { adminCommands } from '../cli/admin/commands.ts';
import { program } from '../cli/program.ts';
import { ALERTS_PAGE } from '../operator/monitoring/mod.ts';
import { ownVersion } from '../runtime/command/mod.ts';
import { actionInputsFile } from './action-inputs.ts';
import { alertsPage } from './alerts-page.ts';
import type { Source } from './architecture.ts';
import { chartFiles } from './charts.ts';
import { clientPage, testKitPage } from './client-reference.ts';
import { crdFiles } from './crds.ts';
import { layersPage, withLayers } from './diagram.ts';
import { httpFiles } from './http-pages.ts';
import { kindPages, operatorPage } from './operator-pages.ts';
import {
  commandsPage,
  exitCodesPage,
  failuresPage,
  metricsPage,
  optionsPage,
  requestsPage,
} from './reference.ts';
import { brokerRequestStates } from './served-requests.ts';
import { findMetrics, findSchemas } from './tables.ts';
import { readTree, root } from './tree.ts';

/** Folders that contain only generated files. */
const madeFolders: readonly string[] = [
  'docs/reference/',
  'crds/',
  'charts/gantry-operator/files/',
  'deploy/',
];

/** Every generated file with its expected text. */
export async function generated(): Promise<Source[]> {
  const [schemas, metrics, ofBroker] = await Promise.all([
    findSchemas(),
    findMetrics(),
    brokerRequestStates(),
  ]);
  const architecture = readFileSync(join(root, 'ARCHITECTURE.md'), 'utf8');
  const tree = readTree();
  const crds = crdFiles();
  return [
    ...crds,
    ...chartFiles(tree, crds, ownVersion()),
    { path: 'ARCHITECTURE.md', text: withLayers(architecture) },
    { path: 'docs/reference/layers.md', text: layersPage() },
    { path: 'docs/reference/requests.md', text: requestsPage(ofBroker) },
    { path: 'docs/reference/failures.md', text: failuresPage() },
    { path: 'docs/reference/metrics.md', text: metricsPage(metrics) },
    { path: ALERTS_PAGE, text: alertsPage() },
    { path: 'docs/reference/client.md', text: clientPage(tree) },
    { path: 'docs/reference/testing.md', text: testKitPage(tree) },
    { path: 'docs/reference/commands.md', text: commandsPage(program(adminCommands)) },
    { path: 'docs/reference/exit-codes.md', text: exitCodesPage() },
    { path: 'docs/reference/operator.md', text: operatorPage() },
    actionInputsFile(),
    ...kindPages(),
    ...httpFiles(),
    ...schemas.map((schema) => ({
      path: `docs/reference/${schema.role}-options.md`,
      text: optionsPage(schema),
    })),
  ];
}

export interface Stale {
  readonly path: string;
  readonly problem: 'is missing' | 'is not current' | 'is made by nothing';
}

/** The differences between existing and expected files. */
export function staleFiles(files: readonly Source[], expected: readonly Source[]): Stale[] {
  const found = new Map(files.map(({ path, text }) => [path, text]));
  const known = new Set(expected.map(({ path }) => path));
  const differing = expected.filter(({ path, text }) => found.get(path) !== text);
  const orphans = files.filter(
    ({ path }) => madeFolders.some((folder) => path.startsWith(folder)) && !known.has(path),
  );
  return [
    ...differing.map(({ path }): Stale => {
      return { path, problem: found.has(path) ? 'is not current' : 'is missing' };
    }),
    ...orphans.map(({ path }): Stale => ({ path, problem: 'is made by nothing' })),
  ];
}

async function main(check: boolean): Promise<void> {
  const expected = await generated();
  const stale = staleFiles(readTree(), expected);
  for (const { path, problem } of stale) {
    if (check) process.stderr.write(`${path} ${problem}: run npm run generate\n`);
    else if (problem === 'is made by nothing') rmSync(join(root, path));
    else {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), expected.find((file) => file.path === path)?.text ?? '');
    }
  }
  process.exitCode = check && stale.length > 0 ? 1 : 0;
}

if (import.meta.main) await main(process.argv.includes('--check'));
