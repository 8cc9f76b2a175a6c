import { mkdtempDisposableSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rolldown } from 'rolldown';
import { expect, test } from 'vitest';
import { root } from './tree.ts';

test('the client loads in a CommonJS bundle whose import.meta is empty, as esbuild makes it', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'gantry-bundle-'));
  const file = join(folder.path, 'client.cjs');
  const empty = ['url', 'dirname', 'filename'].map((name) => [`import.meta.${name}`, 'undefined']);
  await using bundle = await rolldown({
    cwd: root,
    input: 'client/package.ts',
    platform: 'node',
    treeshake: { moduleSideEffects: false },
    transform: { target: 'node26', define: Object.fromEntries(empty) as Record<string, string> },
  });
  await bundle.write({ file, format: 'cjs' });
  expect(createRequire(file)(file)).toHaveProperty('Producer.start');
});
