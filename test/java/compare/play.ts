/**
 * Plays one sequence to both sides and compares their answers, one request after another.
 *
 * A Java broker answers before it fills queues and index, so the next question may not see the last
 * change. Therefore a question with different answers is repeated before the difference counts, and
 * after a send we wait for the message before anything else changes.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Release } from '../releases.ts';
import type { Outcome } from './connection.ts';
import { type Difference, firstDifference, type KnownDifference, type Said } from './difference.ts';
import { EXCEPTION, findKnown } from './known-differences.ts';
import { normalize, type Plain } from './normalize.ts';
import { Player } from './player.ts';
import type { Sides } from './sides.ts';
import { isQuestion, isRepeatable, type Step } from './steps.ts';

const ASK_AGAIN_MS = [5, 20, 80, 320, 1280];
/** An awaited difference may need a timer of Java, on a busy machine. */
const AWAIT_MS = [...ASK_AGAIN_MS, 2000, 4000, 8000];

export interface Played {
  /** Number of answers that were compared. */
  readonly compared: number;
  readonly known: readonly KnownDifference[];
  /** The first unknown difference. The sequence ends there, as later ones may be consequences. */
  readonly unknown?: Difference;
}

interface Context {
  readonly prefix: string;
  readonly release: Release;
  readonly awaited: KnownDifference | undefined;
}

/** With `awaited`, a question in the last step is repeated until it shows that difference. */
export async function play(
  sides: Sides,
  steps: readonly Step[],
  awaited?: KnownDifference,
): Promise<Played> {
  const [{ server }] = steps as [Step];
  const prefix = sides.newPrefix();
  using java = await Player.join(sides.java, prefix);
  using gantry = await Player.join(sides.gantry, prefix);
  const played = await playTogether(java, gantry, steps, {
    prefix,
    release: sides.release,
    awaited,
  });
  if (server === 'broker') {
    await Promise.all([java.forget(steps, sides.release === '5.5.1'), gantry.forget(steps, true)]);
  }
  return played;
}

/** Gantry's normalized answer to the last of the steps. */
export async function lastAnswerOfGantry(sides: Sides, steps: readonly Step[]): Promise<Plain> {
  const prefix = sides.newPrefix();
  using gantry = await Player.join(sides.gantry, prefix);
  let answer: Plain = null;
  for (const step of steps) answer = normalize(step.request, await gantry.play(step), prefix);
  if (steps[0]?.server === 'broker') await gantry.forget(steps, true);
  return answer;
}

async function playTogether(
  java: Player,
  gantry: Player,
  steps: readonly Step[],
  context: Context,
): Promise<Played> {
  const known: KnownDifference[] = [];
  for (const [index, step] of steps.entries()) {
    const ask = async (): Promise<Compared> => {
      const outcomes = await Promise.all([java.play(step), gantry.play(step)]);
      return compare(steps.slice(0, index + 1), outcomes, context);
    };
    const awaited = index === steps.length - 1 ? context.awaited : undefined;
    const { difference, hasFailed } = await (isRepeatable(step) ? askAgain(ask, awaited) : ask());
    const row = difference && findKnown(difference);
    const compared = index + 1;
    if (difference !== undefined && row === undefined) {
      return { compared, known, unknown: difference };
    }
    if (row !== undefined) known.push(row);
    // After a different answer or a partial failure, the two servers no longer have the same state.
    if (!isQuestion(step) && (row !== undefined || hasFailed)) return { compared, known };
  }
  return { compared: steps.length, known };
}

/** Repeats the question until the answers differ as awaited, or else until nothing is unknown. */
async function askAgain(
  ask: () => Promise<Compared>,
  awaited: KnownDifference | undefined,
): Promise<Compared> {
  let compared = await ask();
  for (const pauseMs of awaited === undefined ? ASK_AGAIN_MS : AWAIT_MS) {
    const { difference } = compared;
    const row = difference && findKnown(difference);
    const isExplained = difference === undefined || row !== undefined;
    if (awaited === undefined ? isExplained : row === awaited) break;
    await sleep(pauseMs);
    compared = await ask();
  }
  return compared;
}

interface Compared {
  readonly difference?: Difference;
  /** Java answered with an exception, so it is unknown how much of the request it has done. */
  readonly hasFailed: boolean;
}

function compare(
  steps: readonly Step[],
  [java, gantry]: readonly [Outcome, Outcome],
  { prefix, release }: Context,
): Compared {
  const { request } = steps.at(-1) as Step;
  const ours = normalize(request, gantry, prefix);
  const found = firstDifference(normalize(request, java, prefix), ours);
  const answers = { java: said(java), gantry: said(gantry) };
  const hasFailed = EXCEPTION.test(answers.java.remark);
  if (found === undefined) return { hasFailed };
  return { hasFailed, difference: { ...found, release, steps, answers, ours } };
}

function said(outcome: Outcome): Said {
  if (typeof outcome === 'string') return { code: -1, remark: outcome };
  return { code: outcome.code, remark: outcome.remark ?? '' };
}
