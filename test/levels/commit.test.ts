import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { describeCommit } from './commit.ts';

test.each([
  { file: 'broker/main.ts', isSame: false },
  { file: 'broker/never-added.ts', isSame: false },
  { file: 'hello.ts', isSame: true },
])('after $file is written, it is the same commit: $isSame', ({ file, isSame }) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'gantry-commit-'));
  const git = (...words: string[]) =>
    execFileSync('git', words, { cwd: folder.path, stdio: 'pipe' });
  mkdirSync(join(folder.path, 'broker'));
  writeFileSync(join(folder.path, 'broker/main.ts'), 'old');
  git('init');
  git('add', '.');
  git('-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '--message=first');
  const before = describeCommit(folder.path);
  writeFileSync(join(folder.path, file), 'new');
  expect(describeCommit(folder.path) === before).toBe(isSame);
});
