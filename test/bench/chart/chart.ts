/** Draws the main figures of a saved run as one SVG image: a panel of bars for each figure. */
import { type FigureName, type Figures, figures } from '../figures.ts';
import { type Spread, spreadOf } from '../statistics.ts';

/** What `--save` writes. */
export interface Saved {
  readonly machine: string;
  readonly problems: readonly string[];
  readonly doubts: readonly string[];
  /** The figures of each side, by the number of the run. */
  readonly runs: Readonly<Record<string, readonly (Figures | null)[]>>;
}

interface Panel {
  readonly title: string;
  readonly note: string;
  readonly figure: FigureName;
  /** Kafka's users mostly send batches, so its rates have a second bar. */
  readonly batched?: FigureName;
}

const MORE = 'messages a second; more is better';
const PANELS: readonly Panel[] = [
  {
    title: 'Three copies, TLS, authentication: end to end',
    note: MORE,
    figure: 'production',
    batched: 'productionGathered',
  },
  { title: 'One copy: sends', note: MORE, figure: 'send256', batched: 'gathered' },
  {
    title: 'Three copies at 10,000 messages a second: p99',
    note: 'from send to consumer; less is better',
    figure: 'pacedP99',
  },
  {
    title: 'One copy: memory under full load',
    note: 'anonymous memory of the server; less is better',
    figure: 'loadedAnonymous',
  },
];
const SIDES = { gantry: 'Gantry', java: 'RocketMQ', nats: 'NATS JetStream', kafka: 'Kafka' };

/** The loads count slower messages as this. */
const LATENCY_MS_MAX = 2000;

const [WIDTH, PANEL_WIDTH, PANEL_HEIGHT, MARGIN] = [880, 430, 180, 20];
const [LABEL_WIDTH, BAR_WIDTH_MAX, ROW_HEIGHT] = [135, 190, 24];

/** It has its own background, because a page may be dark while the system is light. */
const STYLE = `svg { --back: #fff; --text: #1f2328; --note: #59636e; --ours: #0969da; --other: #afb8c1 }
@media (prefers-color-scheme: dark) {
  svg { --back: #0d1117; --text: #f0f6fc; --note: #9198a1; --ours: #4493f8; --other: #59636e }
}
text { font: 13px system-ui, sans-serif; fill: var(--text) }
.title { font-size: 14px; font-weight: 600 } .note { font-size: 12px; fill: var(--note) }
.back { fill: var(--back) } .ours { fill: var(--ours) } .other { fill: var(--other) }
line { stroke: var(--text) }`;

interface Bar extends Spread {
  readonly label: string;
}

/** Panels and bars without figures are left out. */
export function drawChart(saved: Saved): string {
  const panels = PANELS.map((panel) => ({ panel, bars: barsOf(saved, panel) })).filter(
    ({ bars }) => bars.length > 0,
  );
  if (panels.length === 0) throw new Error('Cannot draw a chart: the run has none of its figures');
  const height = Math.ceil(panels.length / 2) * PANEL_HEIGHT + 2 * MARGIN + 16;
  const method = 'Bodies of 1 KiB. Bars are medians; lines go from the lowest to the highest run.';
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" width="${WIDTH}" role="img">`,
    '<title>Gantry beside RocketMQ, NATS JetStream and Kafka</title>',
    `<style>\n${STYLE}\n</style>`,
    `<rect class="back" width="${WIDTH}" height="${height}" rx="6"/>`,
    ...panels.flatMap(({ panel, bars }, index) => {
      const [x, y] = [(index % 2) * PANEL_WIDTH, Math.floor(index / 2) * PANEL_HEIGHT];
      const group = `<g transform="translate(${MARGIN + x} ${MARGIN + y})">`;
      return [group, ...drawPanel(panel, bars), '</g>'];
    }),
    text(MARGIN, height - 30, method, 'note'),
    text(MARGIN, height - 14, saved.machine, 'note'),
    '</svg>\n',
  ].join('\n');
}

function barsOf({ runs }: Saved, { figure, batched }: Panel): Bar[] {
  const barOf = (label: string, side: string, name: FigureName): Bar[] => {
    const spread = spreadOf((runs[side] ?? []).map((run) => run?.[name] ?? NaN));
    return spread === undefined ? [] : [{ label, ...spread }];
  };
  return Object.entries(SIDES).flatMap(([side, label]) =>
    side === 'kafka' && batched !== undefined
      ? [...barOf('Kafka, no batches', side, figure), ...barOf('Kafka, batches', side, batched)]
      : barOf(label, side, figure),
  );
}

function drawPanel({ title, note, figure }: Panel, bars: readonly Bar[]): string[] {
  const largest = Math.max(...bars.map(({ max }) => max));
  const widthOf = (value: number): number => Math.round((BAR_WIDTH_MAX * value) / (largest || 1));
  const rows = bars.flatMap(({ label, median, min, max }, index) => {
    const y = 42 + index * ROW_HEIGHT;
    const kind = label === SIDES.gantry ? 'ours' : 'other';
    const [from, to] = [LABEL_WIDTH + widthOf(min), LABEL_WIDTH + widthOf(max)];
    return [
      text(0, y + 13, label),
      `<rect class="${kind}" x="${LABEL_WIDTH}" y="${y}" width="${Math.max(1, widthOf(median))}" height="17"/>`,
      `<line x1="${from}" x2="${to}" y1="${y + 8.5}" y2="${y + 8.5}"/>`,
      text(to + 6, y + 13, showValue(median, figures[figure].unit)),
    ];
  });
  return [text(0, 12, title, 'title'), text(0, 30, note, 'note'), ...rows];
}

function showValue(value: number, unit: string): string {
  const shown = value.toLocaleString('en-US', { maximumSignificantDigits: 3 });
  if (unit === 'ms' && value >= LATENCY_MS_MAX) return `≥ ${shown} ms`;
  return unit === 'msg/s' ? shown : `${shown} ${unit}`;
}

function text(x: number, y: number, content: string, kind?: string): string {
  const escaped = content.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  return `<text x="${x}" y="${y}"${kind ? ` class="${kind}"` : ''}>${escaped}</text>`;
}
