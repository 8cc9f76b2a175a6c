/** The settings of VitePress. `tools/website/main.ts` writes the pages and sidebars that it reads. */
import { anchorOf, CHINESE } from '../../markdown.ts';
import { wordsOf } from '../words.ts';
import sidebars from './pages/sidebars.json';

const chineseLocale = CHINESE.slice(0, -1);

const english = {
  label: 'English',
  lang: 'en',
  description: 'A messaging cluster that speaks the protocols of Apache RocketMQ, and its operator',
  themeConfig: {
    nav: [
      { text: 'All pages', link: '/docs/' },
      { text: 'Client for Node', link: '/docs/reference/client' },
      { text: 'Changelog', link: '/CHANGELOG' },
    ],
    sidebar: sidebars.english,
  },
};

const chinese = {
  label: '简体中文',
  lang: 'zh-CN',
  description: '兼容 Apache RocketMQ 协议的消息集群及其 Kubernetes Operator',
  themeConfig: {
    nav: [{ text: '全部文档（英文）', link: '/docs/' }],
    sidebar: sidebars.chinese,
    outline: { level: [2, 3], label: '本页目录' },
    docFooter: { prev: '上一页', next: '下一页' },
    sidebarMenuLabel: '菜单',
    returnToTopLabel: '回到顶部',
    darkModeSwitchLabel: '外观',
    langMenuLabel: '切换语言',
  },
};

const chineseSearch = {
  button: { buttonText: '搜索中文文档', buttonAriaLabel: '搜索中文文档' },
  modal: {
    noResultsText: '英文文档请切换到 English 后搜索。中文文档中没有找到',
    footer: { selectText: '打开', navigateText: '选择', closeText: '关闭' },
  },
};

/** Leaves each block of Mermaid to the theme, which draws it in the browser. */
function keepDiagrams(markdown) {
  const { fence } = markdown.renderer.rules;
  markdown.renderer.rules.fence = (tokens, index, ...rest) => {
    const { info, content } = tokens[index];
    if (info !== 'mermaid') return fence(tokens, index, ...rest);
    return `<figure data-diagram="${encodeURIComponent(content)}"></figure>`;
  };
}

export default {
  title: 'Gantry',
  outDir: '../dist',
  // Otherwise each page has a copy of the sidebars as data.
  metaChunk: true,
  // `tools/website/check.ts` checks links, and their anchors too.
  ignoreDeadLinks: true,
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  locales: { root: english, [chineseLocale]: chinese },
  markdown: {
    // A page must read the same as on a Git host, and have the same anchors.
    anchor: { slugify: anchorOf },
    attrs: { disable: true },
    // The highlighter has no grammar for it, and would warn.
    languages: [{ name: 'promql', scopeName: 'source.promql', patterns: [], repository: {} }],
    // The emoji rule would turn characters such as `:/` into pictures.
    config: (markdown) => markdown.disable('emoji').use(keepDiagrams),
  },
  themeConfig: {
    // Few pages are translated, so the switch leads to the first page of the other language.
    i18nRouting: false,
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        miniSearch: { options: { tokenize: wordsOf } },
        locales: { [chineseLocale]: { translations: chineseSearch } },
      },
    },
  },
  // The search index is large, but is loaded only for a search.
  vite: { build: { chunkSizeWarningLimit: 4000, reportCompressedSize: false } },
};
