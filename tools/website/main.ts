/**
 * `make docs`: builds the documentation site into `tools/website/site/dist/`, and checks its links. `--base`
 * names the path at which the site will be served, and `--serve` shows it on this machine.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { LOCAL_RUNBOOK_URL } from '../../operator/monitoring/mod.ts';
import type { Source } from '../architecture.ts';
import { readTree, root } from '../tree.ts';
import { findProblems } from './check.ts';
import { sidebarOf } from './navigation.ts';
import { isAsset, pagesOf } from './pages.ts';
import { serveSite } from './serve.ts';

/** By default, alerts link to the site that this script serves. */
const PORT = Number(new URL(LOCAL_RUNBOOK_URL).port);
/**
 * The generator writes temporary files beside its settings. So the settings that it finds are in a
 * folder that Git ignores, where checks of the tree that run at the same time do not look.
 */
const SETTINGS: readonly Source[] = [
  { path: '.vitepress/config.js', text: "export { default } from '../../config.js';" },
  { path: '.vitepress/theme/index.js', text: "export { default } from '../../../theme.js';" },
];
const website = join(root, 'tools/website/site');
const [input, output] = [join(website, 'pages'), join(website, 'dist')];

const { values } = parseArgs({
  options: { base: { type: 'string', default: '/' }, serve: { type: 'boolean' } },
});
const base = `/${values.base}/`.replaceAll(/\/+/g, '/');
const tree = readTree();

writeInput();
copyAssets(input);
const generator = join(website, 'node_modules/vitepress/bin/vitepress.js');
const command = [generator, 'build', input, '--base', base];
if (spawnSync(process.execPath, command, { stdio: 'inherit' }).status !== 0) process.exit(1);
// The generator takes only the pictures that pages show, not the files that they link to.
copyAssets(output);
copyMermaid();

const site = readOutput();
const problems = findProblems(site, base);
for (const problem of problems) console.error(problem);
if (problems.length > 0) process.exit(1);
const pageCount = site.filter(({ path }) => path.endsWith('.html')).length;
console.log(`tools/website/site/dist has ${pageCount} pages; all links and anchors are checked`);

if (values.serve === true) {
  await serveSite(output, base, PORT);
  console.log(`Open http://127.0.0.1:${PORT}${base}; Ctrl-C stops the server`);
}

function writeInput(): void {
  const files = new Map(tree.map(({ path, text }) => [path, text]));
  const sidebar = (path: string) => sidebarOf({ path, text: files.get(path) ?? '' }, files);
  // The last section of the Chinese README lists the pages for its readers.
  const sidebars = {
    english: sidebar('docs/README.md'),
    chinese: sidebar('README.zh-CN.md').at(-1)?.items,
  };
  const navigation = { path: 'sidebars.json', text: JSON.stringify(sidebars) };
  rmSync(input, { recursive: true, force: true });
  for (const { path, text } of [...pagesOf(tree), navigation, ...SETTINGS]) {
    mkdirSync(dirname(join(input, path)), { recursive: true });
    writeFileSync(join(input, path), text);
  }
}

function copyAssets(folder: string): void {
  for (const { path } of tree) if (isAsset(path)) cpSync(join(root, path), join(folder, path));
}

function copyMermaid(): void {
  const mermaid = join(website, 'node_modules/@mermaid-js/tiny');
  for (const name of ['dist/mermaid.tiny.js', 'LICENSE', 'THIRD_PARTY_NOTICES']) {
    cpSync(join(mermaid, name), join(output, 'mermaid', name));
  }
}

function readOutput(): Source[] {
  return globSync('**/*.*', { cwd: output }).map((path) => ({
    path,
    text: /\.(?:html|css)$/.test(path) ? readFileSync(join(output, path), 'utf8') : '',
  }));
}
