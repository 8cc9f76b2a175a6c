/** The type checker finds a form without an operation. This test finds an operation without a form. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { operations } from '../../admin/operations/mod.ts';

test('the page offers each operation', () => {
  const page = globSync(join(import.meta.dirname, '../web/**/*.{ts,tsx}'))
    .filter((path) => !path.endsWith('inputs.ts'))
    .map((path) => readFileSync(path, 'utf8'))
    .join('');
  expect(Object.keys(operations).filter((name) => !page.includes(`'${name}'`))).toEqual([]);
});
