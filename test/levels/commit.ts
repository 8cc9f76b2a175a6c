/** Names the sources that a result belongs to. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { root } from '../../tools/tree.ts';

/** Changes that are not committed make it another commit. So does a source that was never added. */
export function describeCommit(folder = root): string {
  const git = (...words: string[]) =>
    execFileSync('git', ['--no-optional-locks', ...words], { cwd: folder, maxBuffer: 1 << 30 });
  const head = git('rev-parse', '--short=10', 'HEAD').toString().trim();
  // Files at the top are a user's own experiments.
  const unknown = git('ls-files', '--others', '--exclude-standard', '--', '*/*.ts');
  const changes = Buffer.concat([git('diff', 'HEAD'), unknown]);
  const hash = createHash('sha256').update(changes).digest('hex').slice(0, 6);
  return changes.length > 0 ? `${head}-changed-${hash}` : head;
}
