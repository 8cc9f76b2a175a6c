/** The sidebar of the site, read from a list of pages: its headings are groups, its links entries. */
import type { Source } from '../architecture.ts';
import { linksOf } from '../markdown.ts';
import { pageOf } from './pages.ts';

/** In the form that VitePress takes. */
export interface SidebarItem {
  readonly text: string;
  readonly link?: string;
  readonly collapsed?: boolean;
  readonly items?: readonly SidebarItem[];
}

/** One group for each heading of the second level. Those of the third level begin folded. */
export function sidebarOf(list: Source, files: ReadonlyMap<string, string>): SidebarItem[] {
  const entriesOf = (text: string): SidebarItem[] =>
    linksOf({ path: list.path, text }).map(({ label, target }) => ({
      text: label,
      link: `/${pageOf(target, files)}`,
    }));
  return split(list.text, '##').sections.map(({ heading, body }) => {
    const { start, sections } = split(body, '###');
    const groups = sections.map((group) => ({
      text: group.heading,
      collapsed: true,
      items: entriesOf(group.body),
    }));
    return { text: heading, items: [...entriesOf(start), ...groups] };
  });
}

function split(text: string, marks: string) {
  const [start = '', ...rest] = text.split(new RegExp(`^${marks} `, 'm'));
  const sections = rest.map((section) => {
    const [heading = '', ...lines] = section.split('\n');
    return { heading, body: lines.join('\n') };
  });
  return { start, sections };
}
