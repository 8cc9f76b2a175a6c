/** The type checker finds texts of the page without a translation. This test does the rest. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type FindingRow, problemTexts, verdictTexts } from '../admin/mod.ts';
import { noteTexts } from '../admin/operations/mod.ts';
import { CHINESE } from './web/texts/chinese.ts';
import { CHINESE_NOTES } from './web/texts/chinese-notes.ts';
import { CHINESE_PROBLEMS } from './web/texts/chinese-problems.ts';
import { CHINESE_VERDICTS } from './web/texts/chinese-verdicts.ts';

const factsOf = (text: string): string[] => [...new Set(text.match(/\{\w+\}/g))].toSorted();

test.each<[string, Record<string, FindingRow>, Record<string, readonly string[]>]>([
  ['problem', problemTexts, CHINESE_PROBLEMS],
  ['verdict', verdictTexts, CHINESE_VERDICTS],
  ['note', noteTexts, CHINESE_NOTES],
])('each %s has Chinese sentences with the same facts', (_what, english, chinese) => {
  const wanted = Object.entries(english).map(([kind, { summary, advice }]) => [
    kind,
    [summary, advice].map(factsOf),
  ]);
  const found = Object.entries(chinese).map(([kind, sentences]) => [kind, sentences.map(factsOf)]);
  expect(Object.fromEntries(found)).toEqual(Object.fromEntries(wanted));
});

test('each text of the page is used, and has the same values in Chinese', () => {
  const folder = join(import.meta.dirname, 'web');
  const sources = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.tsx?$/.test(path) && !path.includes('chinese'))
    .map((path) => readFileSync(join(folder, path), 'utf8'))
    .join('');
  const rows = Object.entries(CHINESE);
  expect(rows.filter(([english]) => !sources.includes(`'${english}'`))).toEqual([]);
  expect(
    rows.filter(([english, chinese]) => factsOf(english).join() !== factsOf(chinese).join()),
  ).toEqual([]);
});
