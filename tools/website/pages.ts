/**
 * Turns the files of the repository into the pages of the documentation site. A page has the path
 * of its Markdown file, and a README is the index of its folder. Source files and folders that a
 * page links to get pages too, so the site needs no Git host.
 */
import { posix } from 'node:path';
import type { Source } from '../architecture.ts';
import { CHINESE, code, linksOf, titleOf } from '../markdown.ts';

/** Highlighting is slow, and the larger files are generated data. */
const HIGHLIGHTED_CHARACTERS_MAX = 20_000;
const HIGHLIGHTED = new Set(['ts', 'yaml', 'json', 'java', 'go', 'py', 'c', 'xml']);
const WITHOUT_NAVIGATION = '---\nsearch: false\nsidebar: false\naside: false\n---\n';

/** Pictures and downloads, which the site serves unchanged. */
export const isAsset = (path: string): boolean => path.startsWith('docs/') && !path.endsWith('.md');

/** The Markdown that the generator reads, by its path on the site. */
export function pagesOf(tree: readonly Source[]): Source[] {
  const files = new Map(tree.map(({ path, text }) => [path, text]));
  const documents = tree.filter(({ path }) => path.endsWith('.md'));
  const shown = new Set([
    ...documents.map(({ path }) => path),
    ...documents.flatMap((document) => linksOf(document).map(({ target }) => target)),
  ]);
  return [...shown].flatMap((path) => {
    const text = files.get(path);
    if (isAsset(path) && text !== undefined) return [];
    if (files.has(`${path}/README.md`)) return [];
    const page = { path: pageOf(path, files) };
    if (text === undefined) return { ...page, text: folderPage(path, files, shown) };
    if (!path.endsWith('.md')) return { ...page, text: sourcePage({ path, text }) };
    return { ...page, text: withoutTemplates(withSiteLinks({ path, text }, files)) };
  });
}

/** Where the site shows a file or a folder of the repository. */
export function pageOf(path: string, files: ReadonlyMap<string, string>): string {
  if (!files.has(path)) return `${path}/index.md`;
  if (path === 'README.zh-CN.md') return `${CHINESE}index.md`;
  if (path.endsWith('.md')) return path.replace(/(^|\/)README\.md$/, '$1index.md');
  return isAsset(path) ? path : `${path}.md`;
}

function withSiteLinks(document: Source, files: ReadonlyMap<string, string>): string {
  const folder = posix.dirname(pageOf(document.path, files));
  return linksOf(document).reduceRight((text, { link, target, anchor, linkIndex }) => {
    const page = `./${posix.relative(folder, pageOf(target, files))}`;
    const address = anchor === undefined ? page : `${page}#${anchor}`;
    return text.slice(0, linkIndex) + address + text.slice(linkIndex + link.length);
  }, document.text);
}

/** The generator would read `{{ … }}` as a template of Vue. */
function withoutTemplates(text: string): string {
  return `<div v-pre>\n\n${text}\n\n</div>\n`;
}

function sourcePage({ path, text }: Source): string {
  const ending = posix.extname(path).slice(1);
  const isHighlighted = HIGHLIGHTED.has(ending) && text.length <= HIGHLIGHTED_CHARACTERS_MAX;
  const longest = (text.match(/`+/g) ?? []).reduce((max, run) => Math.max(max, run.length), 2);
  const fence = '`'.repeat(longest + 1);
  const block = `${fence}${isHighlighted ? ending : 'text'}\n${text.trimEnd()}\n${fence}`;
  return `${WITHOUT_NAVIGATION}# ${code(path)}\n\n${block}\n`;
}

/** Lists what the folder holds, with a link to each entry that has a page. */
function folderPage(
  folder: string,
  files: ReadonlyMap<string, string>,
  shown: ReadonlySet<string>,
): string {
  const inside = [...files.keys()].filter((path) => path.startsWith(`${folder}/`));
  if (inside.length === 0) throw new Error(`Cannot show ${folder}, which is not there`);
  const names = new Set(inside.map((path) => path.slice(folder.length + 1).split('/', 1)[0] ?? ''));
  const entries = [...names].map((name) => {
    const path = `${folder}/${name}`;
    if (!shown.has(path)) return `- ${code(name)}`;
    const title = path.endsWith('.md') ? titleOf(files.get(path) ?? '') : undefined;
    return `- [${title ?? code(name)}](./${posix.relative(folder, pageOf(path, files))})`;
  });
  return `---\nsearch: false\n---\n# ${code(`${folder}/`)}\n\n${entries.join('\n')}\n`;
}
