/** Rules about documents: their links and paths must exist, and they must agree about versions. */
import { posix } from 'node:path';
import { anchorOf, CHINESE, linksOf } from '../markdown.ts';
import { eachFile, place, type Rule } from './rule.ts';

/** Checks links between files of the repository and to their headings, but not links to the web. */
export const links: Rule = (files) => {
  const texts = new Map(files.map(({ path, text }) => [path, text]));
  const folders = new Set(files.flatMap(({ path }) => foldersAbove(path)));
  return eachFile('.md', ({ path, text }) =>
    linksOf({ path, text }).flatMap(({ link, linkIndex, target, anchor }) => {
      const page = texts.get(target);
      const dead =
        page === undefined
          ? !folders.has(target)
          : anchor !== undefined && !anchors(page).includes(anchor);
      return dead ? [`${place(path, text, linkIndex)} links to ${link}, which is not there`] : [];
    }),
  )(files);
};

/** The sidebar of the site is made from `docs/README.md`, so a page that it lacks is hard to find. */
export const listedPages: Rule = (files) => {
  const lists = files.filter(({ path }) => path === 'docs/README.md');
  const listed = new Set(lists.flatMap(linksOf).map(({ target }) => target));
  return files
    .filter(({ path }) => /^docs\/(?:guides|concepts|reference|internals)\/.*\.md$/.test(path))
    .filter(({ path }) => !listed.has(path))
    .map(({ path }) => `${path} is not listed in docs/README.md`);
};

/**
 * Checks the paths that documents name in backticks. A path may leave out the folders at its
 * beginning, and `*` stands for any part of a name. Other texts with slashes, such as labels, are
 * told apart from paths by their beginning, which is not the name of any folder.
 */
export const paths: Rule = (files) => {
  const folders = [...new Set(files.flatMap(({ path }) => foldersAbove(path)))];
  const folderNames = new Set(folders.map((folder) => posix.basename(folder)));
  const everything = [...folders, ...files.map(({ path }) => path)].join('\n');
  const isPath = (name: string): boolean =>
    SOURCE.test(name) ||
    (name.includes('/') && folderNames.has(name.split('/', 1)[0] ?? '') && !NO_FILE.test(name));
  return eachFile('.md', ({ path, text }) =>
    [...text.matchAll(/`(?:\.\.?\/)*([\w.*/-]+)`/g)].flatMap(({ 1: name = '', index }) =>
      isPath(name) && !pathPattern(name).test(everything)
        ? [`${place(path, text, index)} names ${name}, which is not there`]
        : [],
    ),
  )(files);
};

/** A Chinese page has the code blocks of its original, so that its commands cannot become stale. */
export const translations: Rule = (files) =>
  files
    .filter(({ path }) => path.startsWith(CHINESE))
    .flatMap(({ path, text }) => {
      const originalPath = path.replace(CHINESE, 'docs/');
      const original = files.find((file) => file.path === originalPath);
      if (original === undefined) return [`${path} translates ${originalPath}, which is not there`];
      const [found, expected] = [codeBlocks(text), codeBlocks(original.text)];
      const longer = found.length > expected.length ? found : expected;
      const index = longer.findIndex((_, at) => found[at] !== expected[at]);
      return index < 0 ? [] : [`Code block ${index + 1} of ${path} differs from ${originalPath}`];
    });

/** The version must be the same everywhere. */
export const versions: Rule = (files) => {
  const read = (path: string, form: RegExp): (readonly [string, string])[] => {
    const text = files.find((file) => file.path === path)?.text ?? '';
    return [[path, form.exec(text)?.[1] ?? 'none']];
  };
  const said = [
    ...read('package.json', /"version": "([^"]+)"/),
    ...read('package-lock.json', /"version": "([^"]+)"/),
    ...read('CHANGELOG.md', /^## (\S+)/m),
  ];
  const [, version] = said[0] ?? [];
  return said
    .filter(([, other]) => other !== version)
    .map(([path, other]) => `${path} has version ${other}, package.json ${version ?? 'none'}`);
};

const SOURCE = /[\w*]\.(?:ts|md|go|sh)$/;
/** Paths in a broker's store, whose folders are named like ours, and paths with a placeholder. */
const NO_FILE = /^(?:config|index)\/|NAME/;

/** Matches a line that ends with this path. */
function pathPattern(name: string): RegExp {
  const pattern = name.replace(/\/$/, '').replaceAll('.', '\\.').replaceAll('*', '[^/\\n]*');
  return new RegExp(`(?:^|/)${pattern}$`, 'm');
}

/** Without what is translated: comments and diagrams. */
function codeBlocks(page: string): string[] {
  return Array.from(page.matchAll(/^ *```(\w*)\n(.*?)^ *```/gms), ([block, language]) =>
    language === 'mermaid' ? language : block.replaceAll(/(?:^| +)(?:#|\/\/) .*/gm, ''),
  );
}

function foldersAbove(path: string): string[] {
  const parts = path.split('/').slice(0, -1);
  return parts.map((_, depth) => parts.slice(0, depth + 1).join('/'));
}

/** The anchors of a page: of its headings, and those that keep the address of a former heading. */
function anchors(page: string): string[] {
  const found = page.matchAll(/^#{1,6} (.+)$|<a id="([^"]+)">/gm);
  return [...found].map(([, heading = '', id]) => id ?? anchorOf(heading));
}
