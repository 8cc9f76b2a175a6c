import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { lockFile, lockWithFlock } from './exclusive-file.ts';

function anyFile(): string {
  const folder = mkdtempSync(join(tmpdir(), 'gantry-exclusive-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, 'held');
}

/** Systems other than Linux have no program `flock`, and need Node 22. */
const holds = Object.entries({
  'as this Node can': lockFile,
  ...(process.platform === 'linux' && { 'as Node 20 can': lockWithFlock }),
});

test.each(holds)('a file is held once, %s, until it is released', (_way, hold) => {
  const file = anyFile();
  const release = hold(file);
  expect(release).toBeTypeOf('function');
  expect(hold(file)).not.toBeTypeOf('function');
  if (typeof release === 'function') release();
  expect(hold(file)).toBeTypeOf('function');
});

test('a file that a process holds in the other way is taken', async () => {
  if (process.platform !== 'linux') return;
  const file = anyFile();
  const holder = spawn('flock', [file, 'cat'], { stdio: ['pipe', 'pipe', 'ignore'] });
  onTestFinished(() => void holder.stdin.end());
  holder.stdin.write('held');
  await once(holder.stdout, 'data');
  expect(lockFile(file)).toBeUndefined();
});
