/**
 * The results of the release level, one line of JSON each, in a file for each commit. Lines are only
 * added, so a failure stays visible after a later run has passed.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Step } from './steps.ts';

export interface Result {
  readonly step: string;
  /** A test file or a command. Without it, the line only has the time of one run of the step. */
  readonly item?: string;
  readonly isPassed?: boolean;
  readonly seconds: number;
}

export function readResults(file: string): Result[] {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  return lines.filter((line) => line.endsWith('}')).map((line) => JSON.parse(line) as Result);
}

export function addResult(file: string, result: Result): void {
  mkdirSync(dirname(file), { recursive: true });
  appendFileSync(file, `${JSON.stringify({ ...result, endedAt: new Date().toISOString() })}\n`);
}

export function progressOf({ name, items }: Pick<Step, 'name' | 'items'>, all: readonly Result[]) {
  const results = all.filter(({ step }) => step === name);
  const newest = new Map(results.map(({ item, isPassed }) => [item, isPassed]));
  const open = items.filter((item) => newest.get(item) !== true);
  const failed = items.filter((item) => newest.get(item) === false);
  const runs = results.filter(({ item }) => item === undefined);
  const unfinished = results.length > 0 ? 'unfinished' : 'not run';
  return {
    open,
    failed,
    outcome: open.length === 0 ? 'passed' : failed.length > 0 ? 'FAILED' : unfinished,
    /** Including those that a later run has passed. */
    failures: results.filter(({ isPassed }) => isPassed === false).length,
    seconds: runs.reduce((sum, { seconds }) => sum + seconds, 0),
  };
}
