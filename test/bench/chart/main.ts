/** Draws the chart of a run that was saved with `--save`. `node test/bench/chart/main.ts run.json chart.svg` */
import { readFileSync, writeFileSync } from 'node:fs';
import { drawChart, type Saved } from './chart.ts';

const [from, to] = process.argv.slice(2);
if (from === undefined || to === undefined) {
  console.error('usage: node test/bench/chart/main.ts run.json chart.svg');
  process.exit(2);
}
const saved = JSON.parse(readFileSync(from, 'utf8')) as Saved;
for (const text of [...saved.problems, ...saved.doubts]) console.warn(`doubtful: ${text}`);
writeFileSync(to, drawChart(saved));
