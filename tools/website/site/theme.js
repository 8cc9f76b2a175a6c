/** The default theme with the reader's own fonts, and diagrams. */
import { onContentUpdated, useData, withBase } from 'vitepress';
import defaultTheme from 'vitepress/theme-without-fonts';
import { watch } from 'vue';
import './style.css';

let loading;
let diagramCount = 0;

export default {
  extends: defaultTheme,
  setup() {
    const { isDark } = useData();
    const draw = () => drawDiagrams(isDark.value);
    onContentUpdated(draw);
    watch(isDark, draw);
  },
};

async function drawDiagrams(isDark) {
  for (const figure of document.querySelectorAll('[data-diagram]')) {
    const mermaid = await (loading ??= loadMermaid());
    mermaid.initialize({ startOnLoad: false, theme: isDark ? 'dark' : 'neutral' });
    const source = decodeURIComponent(figure.dataset.diagram);
    figure.innerHTML = (await mermaid.render(`diagram-${diagramCount++}`, source)).svg;
  }
}

/** Mermaid has 3 MB, so only a page with a diagram loads it. */
function loadMermaid() {
  return new Promise((resolve, reject) => {
    const script = document.createElement('script');
    script.src = withBase('/mermaid/dist/mermaid.tiny.js');
    script.onload = () => resolve(window.mermaid);
    script.onerror = reject;
    document.head.append(script);
  });
}
