/** Rules about the whole repository: it must not name a machine, its commits must name an area. */
import type { Source } from '../architecture.ts';
import { beside, layers } from '../architecture.ts';
import { place, type Rule } from './rule.ts';

/** Areas that are not folders with code, or not folders at all. */
const areas = new Set([
  ...layers.flat(),
  ...beside,
  'network',
  'docs',
  'website',
  'examples',
  'charts',
  'crds',
  'bin',
  'libraries',
  'ci',
  'build',
  'deploy',
  'release',
]);

/** Checks subjects of commits; returns one sentence for each that is not `area: what changed`. */
export function subjects(log: readonly string[]): string[] {
  return log
    .filter((subject) => !subject.startsWith('Merge '))
    .filter((subject) => {
      // A part of an area is allowed too: `broker/send: …`.
      const match = /^([a-z][a-z/-]*(?:, [a-z][a-z/-]*)*): \S/.exec(subject);
      const named = match?.[1]?.split(', ').map((area) => area.split('/', 1)[0] ?? '');
      return named?.some((area) => !areas.has(area)) ?? true;
    })
    .map((subject) => `"${subject}" is not "area: what changed" with a folder as its area`);
}

/**
 * No file may mention the machine on which it was written, or a registry that only that machine
 * knows. `here` is the folder of this checkout.
 */
export function noMachine(here: string): Rule {
  const folder = here.replace(/\/$/, '');
  return (files) =>
    files.flatMap((file) => [
      ...mentions(file, folder === '' ? /(?!)/g : literal(folder)),
      ...mentions(
        file,
        /\/home\/(?!(?:mq|user|gantry|rocketmq|namesrv|broker)\b)[a-z]\w*\/|\/Users\/\w+\/|(?<![\w.])\/wor[k]\//g,
      ),
      ...(/(?:^|\/)(?:package-lock\.json|\.npmrc)$/.test(file.path)
        ? mentions(
            file,
            /https?:\/\/(?!registry\.npmjs\.org\/|github\.com\/|opencollective\.com\/|[\w.]*(?:tidelift|paypal|patreon|liberapay)\.)[\w.:-]+/g,
          )
        : []),
    ]);
}

function mentions(file: Source, what: RegExp): string[] {
  return [...file.text.matchAll(what)].map((match) => {
    return `${place(file.path, file.text, match.index)} mentions ${match[0]}, which is of one machine`;
  });
}

function literal(text: string): RegExp {
  return new RegExp(`${text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')}(?![\\w-])`, 'g');
}
