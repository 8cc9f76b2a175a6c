/** Pieces of Markdown: tables, code, links and the anchors of headings. */
import { posix } from 'node:path';
import type { Source } from './architecture.ts';

/** The Chinese pages have the same paths in this folder as their originals have in `docs/`. */
export const CHINESE = 'docs/zh-CN/';

interface Link {
  readonly label: string;
  /** As it is written, at `linkIndex` of the text. */
  readonly link: string;
  readonly linkIndex: number;
  /** The file or folder, from the root of the repository. */
  readonly target: string;
  readonly anchor: string | undefined;
}

export function table(
  heads: readonly string[],
  rows: readonly (readonly string[])[],
): readonly string[] {
  return [line(heads), line(heads.map(() => '---')), ...rows.map(line)];
}

export const code = (text: string): string => `\`${text}\``;

export const titleOf = (page: string): string | undefined => /^# (.+)$/m.exec(page)?.[1];

/** The links and pictures of a page that lead to the repository, not those to the web. */
export function linksOf({ path, text }: Source): Link[] {
  const found = text.matchAll(/(?<!`)\[([^\]\n]*)\]\((?![a-z]+:)([^)\s]+)\)/g);
  return Array.from(found, ({ 0: whole, 1: label = '', 2: link = '', index }) => {
    const [file = '', anchor] = link.split('#');
    const target = file === '' ? path : posix.join(posix.dirname(path), file).replace(/\/$/, '');
    return { label, link, linkIndex: index + whole.length - link.length - 1, target, anchor };
  });
}

/** The anchor that GitHub makes from a heading. */
export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\- _]/gu, '')
    .replaceAll(' ', '-');
}

function line(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
}
