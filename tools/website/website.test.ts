import { describe, expect, test } from 'vitest';
import { findProblems } from './check.ts';
import { sidebarOf } from './navigation.ts';
import { pagesOf } from './pages.ts';
import { wordsOf } from './words.ts';

const treeOf = (files: Record<string, string>) =>
  Object.entries(files).map(([path, text]) => ({ path, text }));

describe('the pages', () => {
  const tree = treeOf({
    'README.md': '[all](docs/README.md#guides) [中文](README.zh-CN.md) ![a](docs/images/a.png)',
    'README.zh-CN.md': '[English](README.md) [web](https://example.com/a.md)',
    'docs/README.md': '[a](../store/a.ts) [decisions](adr) [store](../store/) [bench](../bench)',
    'docs/adr/0001-a.md': '# 1. A',
    'docs/images/a.png': '',
    'bench/README.md': '# Bench',
    'store/a.ts': 'const fence = "```";',
    'store/b.ts': '',
  });
  const pages = new Map(pagesOf(tree).map(({ path, text }) => [path, text]));

  test('are all Markdown files, and the sources and folders that these link to', () => {
    expect([...pages.keys()].toSorted()).toEqual([
      'bench/index.md',
      'docs/adr/0001-a.md',
      'docs/adr/index.md',
      'docs/index.md',
      'docs/zh-CN/index.md',
      'index.md',
      'store/a.ts.md',
      'store/index.md',
    ]);
  });

  test.each([
    ['index.md', '[all](./docs/index.md#guides) [中文](./docs/zh-CN/index.md)'],
    ['index.md', '![a](./docs/images/a.png)'],
    ['docs/zh-CN/index.md', '[English](./../../index.md) [web](https://example.com/a.md)'],
    ['docs/index.md', '[a](./../store/a.ts.md) [decisions](./adr/index.md)'],
    ['docs/adr/index.md', '- [1. A](./0001-a.md)'],
    ['store/index.md', '- [`a.ts`](./a.ts.md)\n- `b.ts`'],
    ['store/a.ts.md', '````ts\nconst fence = "```";\n````'],
  ])('%s has %s', (path, text) => {
    expect(pages.get(path)).toContain(text);
  });

  test('are not made with a link to a file that is gone', () => {
    expect(() => pagesOf(treeOf({ 'a.md': '[b](b.ts)' }))).toThrow('Cannot show b.ts');
  });
});

test('the sidebar has the headings and links of the list, but not its introduction', () => {
  const text = '# All\n[a](a.md)\n## Guides\n- [A](a.md): more\n### Other\n[B](../README.md)\n';
  const files = new Map(Object.entries({ 'docs/a.md': '', 'README.md': '' }));
  expect(sidebarOf({ path: 'docs/README.md', text }, files)).toEqual([
    {
      text: 'Guides',
      items: [
        { text: 'A', link: '/docs/a.md' },
        { text: 'Other', collapsed: true, items: [{ text: 'B', link: '/index.md' }] },
      ],
    },
  ]);
});

describe('the check of the built site', () => {
  const check = (path: string, text: string) =>
    findProblems(treeOf({ 'docs/index.html': '<h2 id="文档">', [path]: text }), '/gantry/');

  test.each([
    '<a href="./docs/#%E6%96%87%E6%A1%A3">',
    '<a class="link" href="/gantry/docs/index.html">',
    '<a href="https://example.com/">',
    '<link rel="icon" href="data:,">',
  ])('accepts %s', (html) => {
    expect(check('a.html', html)).toEqual([]);
  });

  test.each([
    ['a.html', '<a href="b.html">', 'links to b.html, which is not there'],
    ['a.html', '<a href="docs/#gone">', 'links to docs/#gone, which is not there'],
    ['a.html', '<a href="/docs/">', 'links to /docs/, which is not there'],
    ['a.html', '<img src="a.png">', 'loads a.png, which is not there'],
    ['a.html', '<script src="//example.com/a.js">', 'loads //example.com/a.js from another host'],
    ['a.css', "@import url('//example.com/a');", 'loads //example.com/a from another host'],
    ['a.css', '@import"//example.com/a";', 'loads //example.com/a from another host'],
  ])('refuses %s with %s', (path, text, problem) => {
    expect(check(path, text)).toEqual([`${path} ${problem}`]);
  });
});

test('the search splits Chinese into pairs of characters, also next to other words', () => {
  expect(wordsOf('Broker主从切换，`flush: Sync`').join(' ')).toBe(
    'Broker 主从 从切 切换 换 flush Sync',
  );
});
