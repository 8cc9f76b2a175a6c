/**
 * The long form, divided into shards that should each take less than an hour on two cores; only the
 * soak takes two. A test file belongs to the first row with a pattern that matches it.
 *
 * The minutes are rounded times from a busy machine. Correct a row, or divide it, when `make test-long`
 * shows another time.
 */
import { matchesGlob } from 'node:path';
import { readTree } from '../../tools/tree.ts';
import { ownPart } from '../form.ts';
import { targets } from '../fuzz/targets.ts';

interface Row {
  /** Of each part. */
  readonly minutes: number;
  /** Patterns without `.test.ts`. The projects of the files must agree in their number of workers. */
  readonly files?: readonly string[];
  readonly commands?: readonly string[];
  /** Each part runs all files, which divide their work by `ownPart`; or some of the commands. */
  readonly parts?: number;
  /** Targets of the Makefile. */
  readonly needs?: readonly string[];
}

export interface Shard extends Required<Pick<Row, 'minutes' | 'needs'>> {
  readonly name: string;
  readonly row: string;
  readonly part: string;
  readonly hasCommands: boolean;
  /** Its test files or commands. */
  readonly items: readonly string[];
}

const needs = ['install-long'];
const onKubernetes = { needs: [...needs, 'image'] };
const [API, NODES] = ['test/kubernetes/with-api-server', 'test/kubernetes/with-nodes'];

const rows: Readonly<Record<string, Row>> = {
  'power-cuts': { minutes: 10, commands: ['npm run -s power-cuts'] },
  'planted-defects': { minutes: 2, files: ['**/planted-defects'] },
  lives: {
    minutes: 45,
    parts: 8,
    files: ['simulation/life/{acting-master,life,versions}', 'simulation/scenarios/elected-master'],
  },
  simulation: { minutes: 20, files: ['simulation/**/*'] },
  servers: { minutes: 15, files: ['test/servers/*'] },
  broker: { minutes: 30, files: ['broker/**/*'] },
  integration: { minutes: 10, needs, files: ['test/integration/**/*'] },
  packages: { minutes: 5, needs, files: ['test/packages/**/*'] },
  browser: { minutes: 10, needs, files: ['test/browser/**/*'] },
  compare: { minutes: 15, needs, parts: 2, files: ['test/java/compare/compare'] },
  'java-a-to-q': { minutes: 30, needs, files: ['test/java/[a-q]*'] },
  'java-r-to-z': { minutes: 25, needs, files: ['test/java/*'] },
  'java-folders': { minutes: 30, needs, files: ['test/java/**/*'] },
  clients: { minutes: 20, needs, files: ['test/{clients,grpc-clients}/**/*'] },
  chaos: { minutes: 20, needs, parts: 3, files: ['test/chaos/chaos'] },
  'chaos-dledger': { minutes: 20, needs, files: ['test/chaos/dledger'] },
  'chaos-others': { minutes: 20, needs, files: ['test/chaos/**/*'] },
  'api-a-to-c': { minutes: 25, ...onKubernetes, files: [`${API}/[a-c]*`] },
  'api-d-to-z': { minutes: 15, ...onKubernetes, files: [`${API}/**/*`] },
  'crash-points': {
    minutes: 20,
    needs,
    parts: 3,
    files: ['test/kubernetes/campaigns/crash-points'],
  },
  'generated-specs': { minutes: 35, needs, files: ['test/kubernetes/campaigns/generated-specs'] },
  campaigns: { minutes: 25, needs, files: ['test/kubernetes/campaigns/**/*'] },
  gitops: { minutes: 5, ...onKubernetes, files: ['test/gitops/**/*'] },
  'nodes-a-to-c': { minutes: 30, ...onKubernetes, files: [`${NODES}/[a-c]*`] },
  'nodes-d-to-o': { minutes: 15, ...onKubernetes, files: [`${NODES}/[d-o]*`] },
  'nodes-p-to-r': { minutes: 15, ...onKubernetes, files: [`${NODES}/[p-r]*`] },
  'nodes-s-to-z': { minutes: 30, ...onKubernetes, files: [`${NODES}/**/*`] },
  architecture: { minutes: 25, needs, files: ['test/**/*'] },
  units: { minutes: 25, needs: ['install-s3'], files: ['**/*'] },
  fuzz: {
    minutes: 50,
    parts: Math.ceil(Object.keys(targets).length / 5),
    commands: Object.keys(targets).map((target) => `npm run -s fuzz -- ${target}`),
  },
  soak: { minutes: 122, needs: ['install-network'], commands: ['npm run -s soak'] },
};

export function listShards(files = listTestFiles()): Shard[] {
  const byRow = Map.groupBy(files, (file) =>
    Object.keys(rows).find((name) => rows[name]?.files?.some((it) => matches(file, it))),
  );
  return Object.entries(rows).flatMap(([row, { commands, minutes, needs = [], parts = 1 }]) =>
    Array.from({ length: parts }, (_, index) => {
      const [name, part] = [parts > 1 ? `${row}-${index + 1}` : row, `${index + 1}/${parts}`];
      const items = commands === undefined ? (byRow.get(row) ?? []) : ownPart(commands, part);
      return { name, row, part, minutes, needs, items, hasCommands: commands !== undefined };
    }),
  );
}

function listTestFiles(): string[] {
  return readTree().flatMap(({ path }) => (path.endsWith('.test.ts') ? path : []));
}

function matches(file: string, pattern: string): boolean {
  return matchesGlob(file, `${pattern}{,.gate,.quick,.release}.test.ts`);
}
