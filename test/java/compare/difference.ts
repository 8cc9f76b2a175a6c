/** Finds the first difference between two answers, matches it with known ones, and describes it. */
import type { Release } from '../releases.ts';
import type { Plain } from './normalize.ts';
import { describeStep, type Step } from './steps.ts';

interface Place {
  /** For example `code`, `fields.offset` or `body.topicList[1]`. */
  readonly place: string;
  /** Undefined if the value is missing. */
  readonly java: Plain | undefined;
  readonly gantry: Plain | undefined;
}

export interface Difference extends Place {
  readonly release: Release;
  /** All steps up to the request with the different answer. */
  readonly steps: readonly Step[];
  readonly answers: { readonly java: Said; readonly gantry: Said };
  /** Gantry's whole answer, normalized. */
  readonly ours: Plain;
}

/** The parts of an answer that decide whether a difference is known. */
export interface Said {
  /** -1 if there is no answer. */
  readonly code: number;
  readonly remark: string;
}

/** A row of `known-differences.ts`. */
export interface KnownDifference {
  readonly reason: string;
  /** If absent, the row holds for both releases. */
  readonly release?: Release;
  /** If absent, the row applies to any request. */
  readonly requests?: readonly string[];
  /** The place of the difference in the answers; if absent, their codes. */
  readonly place?: RegExp;
  /** A condition on the earlier steps of the sequence. */
  readonly after?: (steps: readonly Step[]) => boolean;
  /** The code of the answer, or a pattern for its remark. */
  readonly java?: number | RegExp;
  readonly gantry?: number | RegExp;
  /** Steps that show the difference every time, with each release for which the row holds. */
  readonly example: readonly [Step, ...Step[]];
}

export function firstDifference(
  java: Plain | undefined,
  gantry: Plain | undefined,
  place = '',
): Place | undefined {
  if (isObject(java) && isObject(gantry)) {
    for (const key of new Set([...Object.keys(java), ...Object.keys(gantry)])) {
      const inner = Array.isArray(java) ? `${place}[${key}]` : `${place}.${key}`;
      const found = firstDifference(java[key], gantry[key], inner);
      if (found !== undefined) return found;
    }
    return undefined;
  }
  return java === gantry ? undefined : { place: place.slice(1), java, gantry };
}

function isObject(value: Plain | undefined): value is { [key: string]: Plain } {
  return typeof value === 'object' && value !== null;
}

/** A text that is equal for differences that probably have the same cause. */
export function kindOf({ steps, place, java, gantry }: Difference): string {
  const shown = place === 'code' ? ` ${JSON.stringify([java, gantry])}` : '';
  return `${steps.at(-1)?.request} ${place.replaceAll(/\[\d+\]|~\w+/g, '*')}${shown}`;
}

export function describeDifference({ steps, place, java, gantry, answers }: Difference): string {
  const lines = steps.map((step, index) => `  ${index + 1}. ${describeStep(step)}`);
  const shown = (value: Plain | undefined): string =>
    value === undefined ? 'nothing' : JSON.stringify(value);
  return [
    `${steps.at(-1)?.request}: ${place === '' ? 'the outcome' : place} differs`,
    ...lines,
    `  Java:   ${shown(java)} ${answers.java.remark}`,
    `  Gantry: ${shown(gantry)} ${answers.gantry.remark}`,
  ].join('\n');
}

export function covers(
  { requests, place = /^code$/, after, java, gantry }: KnownDifference,
  { steps, place: at, answers }: Difference,
): boolean {
  const request = steps.at(-1)?.request ?? '';
  if (!place.test(at) || requests?.includes(request) === false) return false;
  if (after !== undefined && !after(steps)) return false;
  return isLike(answers.java, java) && isLike(answers.gantry, gantry);
}

function isLike({ code, remark }: Said, wanted: number | RegExp | undefined): boolean {
  if (wanted === undefined || typeof wanted === 'number') return code === (wanted ?? code);
  return code !== 0 && wanted.test(remark);
}
