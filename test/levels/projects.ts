/**
 * Which test files each project of `vitest.config.ts` has, by their folder and their suffix alone.
 *
 * `x.gate.test.ts` has the level `gate`, and so on. A file without such a suffix has the usual level of
 * its project. In all other folders, tests run inside their process. There the suffix also chooses the
 * project: a file with one is a long simulation, and must work with little processor time.
 */
import { sourceFolders } from '../../tools/architecture.ts';
import { type Level, levels } from './level.ts';

/** The projects that start other programs. */
export const outside = {
  integration: { folders: ['test/integration'], usual: 'gate' },
  java: { folders: ['test/{java,clients,grpc-clients,chaos}'], usual: 'release' },
  browser: { folders: ['test/browser'], usual: 'release' },
  packages: { folders: ['test/packages'], usual: 'release' },
  'kubernetes-api': { folders: ['test/kubernetes/{with-api-server,campaigns}'], usual: 'release' },
  gitops: { folders: ['test/gitops'], usual: 'release' },
  'kubernetes-nodes': { folders: ['test/kubernetes/with-nodes'], usual: 'release' },
} as const satisfies Record<string, { folders: readonly string[]; usual: Level }>;

export type Project = 'unit' | 'architecture' | 'simulation' | keyof typeof outside;

interface Patterns {
  readonly include: string[];
  readonly exclude: string[];
}

const SOURCES = `{${sourceFolders.join(',')},tools,test/bench}`;
const SIMULATOR = 'test/simulation';
const ANY = '**/*.test.ts';
const suffixed = (level: Level): string => `**/*.${level}.test.ts`;

/** The files of a project, from `quick` up to the level `highest`. */
export function patternsOf(project: Project, highest: Level): Patterns {
  const chosen = levels.slice(0, levels.indexOf(highest) + 1);
  const { include, exclude } = patternsIn(project, chosen);
  const higher = levels.slice(chosen.length).map(suffixed);
  return { include, exclude: [...exclude, ...higher, '**/node_modules/**'] };
}

function patternsIn(project: Project, chosen: readonly Level[]): Patterns {
  const elsewhere = Object.values(outside).flatMap(({ folders }) =>
    folders.map((it) => `${it}/**`),
  );
  const withSuffix = levels.map(suffixed);
  if (project === 'unit') return { include: [`${SOURCES}/${ANY}`], exclude: withSuffix };
  if (project === 'architecture') {
    return {
      include: [`test/${ANY}`],
      exclude: [...withSuffix, ...elsewhere, `${SIMULATOR}/**`, 'test/bench/**'],
    };
  }
  if (project === 'simulation') {
    const long = withSuffix.flatMap((it) => [`${SOURCES}/${it}`, `test/${it}`]);
    return { include: [`${SIMULATOR}/${ANY}`, ...long], exclude: elsewhere };
  }
  const { folders, usual } = outside[project];
  const files = chosen.includes(usual) ? [ANY] : withSuffix;
  return { include: folders.flatMap((one) => files.map((it) => `${one}/${it}`)), exclude: [] };
}
