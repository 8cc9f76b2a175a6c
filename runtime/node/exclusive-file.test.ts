import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { lockFile } from './folder-lock.ts';

function anyFile(): string {
  const folder = mkdtempSync(join(tmpdir(), 'gantry-exclusive-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, 'held');
}

test('a file is held once, until it is released', () => {
  const file = anyFile();
  const release = lockFile(file);
  expect(release).toBeTypeOf('function');
  expect(lockFile(file)).toBeUndefined();
  release?.();
  expect(lockFile(file)).toBeTypeOf('function');
});
