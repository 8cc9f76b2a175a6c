/** The commands of a guide, for tests that run them as they are written. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** The block of commands with this number below a heading of `docs/guides/PAGE.md`. */
export function stepsOf(page: string, heading: string, number = 0): string {
  const path = fileURLToPath(new URL(`../../docs/guides/${page}.md`, import.meta.url));
  const [, section = ''] = readFileSync(path, 'utf8').split(`## ${heading}\n`);
  const [text = ''] = section.split('\n## ');
  const steps = [...text.matchAll(/```sh\n(.*?)```/gs)][number]?.[1];
  if (steps === undefined) throw new Error(`${path} has no commands ${number} below "${heading}"`);
  return steps;
}
