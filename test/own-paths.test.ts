/** The type checker follows imports, but not these paths. Many of their programs run only by hand. */
import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import { expect, test } from 'vitest';
import { readTree, root } from '../tools/tree.ts';

/** What a build makes. */
const MADE = /^(?:dist|test\/bench\/out)(?:\/|$)/;

test('each path that a source gives from its own place exists', () => {
  const missing = readTree().flatMap(({ path, text }) =>
    Array.from(text.matchAll(/new URL\('(\.[^']*)', import\.meta\.url\)/g), ([, relative = '']) =>
      posix.join(posix.dirname(path), relative),
    )
      .filter((target) => path.endsWith('.ts') && !MADE.test(target))
      .filter((target) => !existsSync(join(root, target)))
      .map((target) => `${path} names ${target}`),
  );
  expect(missing).toEqual([]);
});
