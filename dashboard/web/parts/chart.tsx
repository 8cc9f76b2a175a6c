/** Line charts of rates and lag. A gap in the data is a gap in the line. */
import { useState } from 'preact/hooks';
import { addressOf, type Query, useView } from '../address.ts';
import type { History } from '../answers.ts';
import { useApi } from '../api.ts';
import { showCount, showRate, showTime } from '../texts/format.ts';
import { t } from '../texts/language.ts';
import { Segments } from './filters.tsx';
import { Card } from './layout.tsx';

type Values = readonly (number | null)[];

interface PlotProps {
  readonly history: History | undefined;
  /** The name of each series in the history, with its label. */
  readonly lines: readonly (readonly [string, string])[];
  readonly show: (value: number | null | undefined) => string;
}

const SHORT = new Intl.NumberFormat('en', { notation: 'compact' });
/** How many steps to look back for the current value, because the newest steps may be empty. */
const RECENT_STEPS = 3;

/** `subject` selects a topic, group or broker group. The default is the whole cluster. */
export function Charts({
  subject = {},
  hasLag,
}: {
  readonly subject?: Query;
  readonly hasLag?: boolean;
}) {
  const span = useView().query['span'] ?? '10m';
  const { data } = useApi<History>(addressOf(['history'], { ...subject, span }), 5000);
  const spans = [
    ['10m', t('{count} min', { count: '10' })],
    ['1h', t('{count} h', { count: '1' })],
    ['1d', t('{count} h', { count: '24' })],
  ] as const;
  const tools = <Segments field="span" label={t('Period')} options={spans} />;
  const rates = [
    ['inPerSecond', t('Produced')],
    ['outPerSecond', t('Delivered')],
  ] as const;
  return (
    <div class="columns">
      <Card title={t('Messages per second')} tools={tools}>
        <Plot history={data} lines={rates} show={showRate} />
      </Card>
      {hasLag && (
        <Card title={t('Lag')}>
          <Plot history={data} lines={[['lag', t('Waiting messages')]]} show={showCount} />
        </Card>
      )}
    </div>
  );
}

function Plot({ history, lines, show }: PlotProps) {
  const [pointed, setPointed] = useState<number>();
  const { startTimestamp = 0, stepMs = 0, series = {} } = history ?? {};
  const all = lines.map(([name, label]) => ({ name, label, values: series[name] ?? [] }));
  const last = Math.max(1, ...all.map(({ values }) => values.length - 1));
  const peakOf = (values: Values): number => Math.max(0, ...values.map((value) => value ?? 0));
  const top = roundUp(Math.max(...all.map(({ values }) => peakOf(values))));
  const valueOf = (values: Values) =>
    pointed === undefined
      ? values.slice(-RECENT_STEPS).findLast((one) => one !== null)
      : values[pointed];
  const timeAt = (step: number, length: number) =>
    showTime(startTimestamp + step * stepMs, length).slice(11);
  const point = ({ clientX, currentTarget }: { clientX: number; currentTarget: Element }): void => {
    const { left, width } = currentTarget.getBoundingClientRect();
    setPointed(Math.round(((clientX - left) / width) * last));
  };
  const summary = all.map(({ label, values }) =>
    t('{label}: highest {peak}', {
      label,
      peak: show(values.some((one) => one !== null) ? peakOf(values) : null),
    }),
  );
  return (
    <div class="chart">
      <div class="legend">
        {all.map(({ name, label, values }) => (
          <span key={name} class={name}>
            {label} <b>{show(valueOf(values))}</b>
          </span>
        ))}
        {pointed !== undefined && <time>{timeAt(pointed, 19)}</time>}
      </div>
      <div class="scale" aria-hidden="true">
        {[top, top / 2, 0].map((value) => (
          <span key={value}>{SHORT.format(value)}</span>
        ))}
      </div>
      <svg
        viewBox={`0 0 ${last} 100`}
        preserveAspectRatio="none"
        role="img"
        aria-label={summary.join('; ')}
        onPointerMove={point}
        onPointerLeave={() => setPointed(undefined)}
      >
        <path class="grid" d={`M0 0H${last}M0 50H${last}M0 100H${last}`} />
        {all.map(({ name, values }) => (
          <Line key={name} name={name} values={values} top={top} />
        ))}
        {pointed !== undefined && <path class="pointer" d={`M${pointed} 0V100`} />}
      </svg>
      <div class="times" aria-hidden="true">
        {history && [0, last / 2, last].map((step) => <span key={step}>{timeAt(step, 16)}</span>)}
      </div>
    </div>
  );
}

function Line({
  name,
  values,
  top,
}: {
  readonly name: string;
  readonly values: Values;
  readonly top: number;
}) {
  let line = '';
  let area = '';
  for (const [step, value] of values.entries()) {
    if (value === null) continue;
    const point = `${step} ${(100 - (value / top) * 100).toFixed(1)}`;
    const isFirst = (values[step - 1] ?? null) === null;
    line += isFirst ? `M${point}h0` : `L${point}`;
    area += `${isFirst ? `M${step} 100` : ''}L${point}${(values[step + 1] ?? null) === null ? 'V100Z' : ''}`;
  }
  return (
    <g class={name}>
      <path class="area" d={area} />
      <path class="line" d={line} />
    </g>
  );
}

/** Rounds up to 2, 4, 6, 8 or 10 times a power of ten, so that half of it is a round number too. */
function roundUp(value: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, value)));
  return ([2, 4, 6, 8].find((step) => step * power >= value) ?? 10) * power;
}
