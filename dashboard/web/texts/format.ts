/** Formats figures, times and findings in the chosen language. An unknown figure is a dash, never 0. */
import type { Finding } from '../answers.ts';
import { CHINESE_NOTES } from './chinese-notes.ts';
import { CHINESE_PROBLEMS } from './chinese-problems.ts';
import { CHINESE_VERDICTS } from './chinese-verdicts.ts';
import { fill, language, type Text, t } from './language.ts';

type Figure = number | null | undefined;

export const UNKNOWN = '–';

const TIME_UNITS: readonly (readonly [Text, number])[] = [
  ['{count} d', 86_400_000],
  ['{count} h', 3_600_000],
  ['{count} min', 60_000],
  ['{count} s', 1000],
];
const CHINESE_FINDINGS = {
  problems: CHINESE_PROBLEMS,
  verdicts: CHINESE_VERDICTS,
  notes: CHINESE_NOTES,
};
const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
const WHOLE = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const FINE = new Intl.NumberFormat('en', { maximumFractionDigits: 1 });

function known(show: (value: number) => string): (value: Figure) => string {
  return (value) => (value === null || value === undefined ? UNKNOWN : show(value));
}

export const showCount = known((value) => (Math.abs(value) < 10 ? FINE : WHOLE).format(value));
export const showRate = known((value) => t('{count}/s', { count: showCount(value) }));
export const showRatio = known((value) => `${Math.round(value * 100)} %`);

export const showDuration = known((ms) => {
  const [unit, size] = TIME_UNITS.find(([, one]) => ms >= 2 * one) ?? ['{count} ms', 1];
  return t(unit, { count: WHOLE.format(ms / size) });
});

export const showBytes = known((bytes) => {
  const power = Math.min(BYTE_UNITS.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${showCount(bytes / 1024 ** power)} ${BYTE_UNITS[power]}`;
});

/** Formats local time as `2026-03-14 09:26:53.589`, truncated to `length` characters. */
export function showTime(timestamp: number, length = 19): string {
  const date = new Date(timestamp - new Date(timestamp).getTimezoneOffset() * 60_000);
  return Number.isNaN(date.getTime())
    ? UNKNOWN
    : date.toISOString().replace('T', ' ').slice(0, length);
}

export function showZone(timestamp = Date.now()): string {
  const minutes = -new Date(timestamp).getTimezoneOffset();
  if (minutes === 0) return 'UTC';
  const hours = Math.floor(Math.abs(minutes) / 60);
  const rest = Math.abs(minutes) % 60;
  return `UTC${minutes < 0 ? '−' : '+'}${hours}${rest === 0 ? '' : `:${rest}`}`;
}

/** The texts of a finding. In English, these are the server's own texts, which the CLI prints too. */
export function sentencesOf(finding: Finding, table: keyof typeof CHINESE_FINDINGS) {
  const rows: Readonly<Record<string, readonly [string, string] | undefined>> =
    CHINESE_FINDINGS[table];
  const row = language.value === 'en' ? undefined : rows[finding.kind];
  const filled = (template: string) =>
    fill(template, (name) => showFact(name, finding.facts[name]));
  return row === undefined ? finding : { summary: filled(row[0]), advice: filled(row[1]) };
}

function showFact(name: string, value: string | number | undefined): string | undefined {
  if (typeof value !== 'number') return value;
  if (name.endsWith('Ms')) return showDuration(value);
  if (name.endsWith('Bytes')) return showBytes(value);
  if (name.endsWith('Ratio')) return showRatio(value);
  return name.endsWith('PerSecond') ? showRate(value) : showCount(value);
}
