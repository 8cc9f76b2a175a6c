/** Checks the imports of a source file against the tables in `architecture.ts` and `parts.ts`. */
import {
  beside,
  componentOf,
  fuzzing,
  httpFiles,
  machineUsers,
  mayImport,
  packages,
  programs,
  type Source,
  tlsFiles,
} from './architecture.ts';
import { importsOf } from './imports.ts';
import { inside } from './parts.ts';

/** The modules of Node that use the machine. */
const machine =
  /^(?:node:)?(?:fs|net|http|http2|https|tls|dgram|dns|os|child_process|worker_threads|cluster|timers|process|perf_hooks|inspector|readline|repl|tty|sqlite|v8|vm)(?:\/|$)/;

/** The forbidden imports of `source`, one sentence each. */
export function violations({ path, text }: Source): string[] {
  const { targets, computed } = importsOf(text);
  const isLayered = Object.hasOwn(mayImport, componentOf(path));
  const isTest = path.endsWith('.test.ts');
  return [
    ...targets.flatMap((target) => {
      if (target.startsWith('.')) return wrongPlace(path, target);
      return isLayered && !isTest ? wrongPackage(path, target) : [];
    }),
    ...computed
      .filter(() => isLayered && !isTest)
      .map((name) => `${path} imports ${name}: name the module, so that its layer can be told`),
  ];
}

function wrongPackage(path: string, target: string): string[] {
  if (machine.test(target)) {
    return mayUseMachine(path, target) ? [] : [`${path} uses ${target}: take it from the Runtime`];
  }
  if (target.startsWith('node:')) return [];
  const name = target.split('/', target.startsWith('@') ? 2 : 1).join('/');
  const places = Object.hasOwn(packages, name) ? (packages[name] ?? []) : [];
  if (places.some((place) => isIn(path, place))) return [];
  const right = places.length === 0 ? 'nowhere' : places.join(' and ');
  return [`${path} uses the package ${name}, which is for ${right}: see tools/architecture.ts`];
}

function mayUseMachine(path: string, target: string): boolean {
  const places = [
    ...machineUsers,
    ...(target === 'node:tls' ? tlsFiles : []),
    ...(target === 'node:http' ? httpFiles : []),
  ];
  return places.some((place) => isIn(path, place));
}

/** What is allowed for a component is not allowed for the components inside its folder. */
function isIn(path: string, place: string): boolean {
  return path.startsWith(place) && componentOf(path) === componentOf(place);
}

function wrongPlace(path: string, target: string): string[] {
  const resolved = new URL(target, `file:///${path}`).pathname.slice(1);
  const isTest = path.endsWith('.test.ts');
  if (isFixture(resolved) && !isTest && !isFixture(path) && !path.startsWith(fuzzing)) {
    return [`${path} imports ${resolved}, which is for tests`];
  }
  if (componentOf(resolved) !== componentOf(path)) return wrongNeighbour(path, target, resolved);
  // A test may import every part of its component.
  return isTest ? [] : wrongPart(path, resolved);
}

function isOpen(path: string, target: string, component: string): boolean {
  return target.endsWith('/mod.ts') || programs.includes(component) || path.startsWith(fuzzing);
}

function isFixture(path: string): boolean {
  return path.includes('/fixtures/');
}

/** Checks the import against the table of each folder that holds both files. */
function wrongPart(path: string, resolved: string): string[] {
  return Object.entries(inside).flatMap(([folder, { isAlsoAllowed, mayImport: below }]) => {
    if (!path.startsWith(`${folder}/`) || !resolved.startsWith(`${folder}/`)) return [];
    const inner = path.slice(folder.length + 1);
    const target = resolved.slice(folder.length + 1);
    if (isAlsoAllowed?.(inner, target) === true) return [];
    const wrong = partsOutOfOrder(inner, target, below);
    if (wrong === undefined) return [];
    return [`${path} imports ${folder}/${wrong.other}, which is not below ${folder}/${wrong.part}`];
  });
}

/** Takes two paths inside one folder, and the table of that folder. */
function partsOutOfOrder(
  path: string,
  target: string,
  below: Readonly<Record<string, readonly string[]>>,
): { readonly part: string; readonly other: string } | undefined {
  const [part = '', ...deeper] = path.split('/');
  const [other = ''] = target.split('/');
  const isPart = Object.hasOwn(below, part);
  // Files that are not parts combine the parts. A folder that is missing in the table is a mistake.
  if (other === part || (!isPart && deeper.length === 0)) return undefined;
  return isPart && below[part]?.includes(other) === true ? undefined : { part, other };
}

function wrongNeighbour(path: string, target: string, resolved: string): string[] {
  const module = componentOf(path);
  const other = componentOf(resolved);
  if (module === 'tools' || path === 'vitest.config.ts') return [];
  if (beside.includes(other)) {
    // Tests may share their equipment, but shipped code must not use it.
    if (path.endsWith('.test.ts') || beside.includes(module)) return [];
    return [`${path} imports ${other}/, which is not below ${module}/`];
  }
  const allowed = mayImport[module];
  if (allowed !== undefined && !allowed.includes(other)) {
    return [`${path} imports ${other}/, which is not below ${module}/`];
  }
  return isOpen(path, target, other) ? [] : [`${path} imports ${target}: use the door, mod.ts`];
}
