/** Builds the page of the dashboard: one script, one style sheet, and the files that stay as they are. */
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type RolldownOutput, rolldown } from 'rolldown';
import { root } from './tree.ts';

const SOURCES = join(root, 'dashboard/web');
/** Later ones override earlier ones. */
const STYLES = ['base', 'frame', 'parts', 'charts'];

export async function buildPage(folder: string): Promise<RolldownOutput['output']> {
  rmSync(folder, { recursive: true, force: true });
  await using bundle = await rolldown({
    cwd: root,
    input: { page: join(SOURCES, 'main.tsx') },
    platform: 'browser',
    transform: { target: 'es2022' },
  });
  const { output } = await bundle.write({ dir: folder, format: 'esm', minify: true });
  const styles = STYLES.map((name) => readFileSync(join(SOURCES, `styles/${name}.css`), 'utf8'));
  writeFileSync(join(folder, 'page.css'), styles.join('\n'));
  for (const name of ['index.html', 'logo.svg']) {
    copyFileSync(join(SOURCES, name), join(folder, name));
  }
  return output;
}
