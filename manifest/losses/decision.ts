/**
 * How a field says whether its change can lower protection, copies or retention, or drop data. Pure.
 *
 * These changes are no such loss: a grant to somebody who is named, an outage that the former value ends,
 * and a removal that waits until everything has been read.
 */
import { isDeepStrictEqual } from 'node:util';

export type Values = Readonly<Record<string, unknown>>;

export interface Change {
  readonly before: unknown;
  readonly now: unknown;
  /** The whole specs, with their defaults. */
  readonly specs: { readonly before: Values; readonly now: Values };
}

/** Says what a change would lose, if anything. It is called only if the two values differ. */
export type Judge = (change: Change) => string | undefined;

export type Decision = 'harmless' | Judge | Block;

export interface Block {
  readonly fields: Decisions;
  /** What is lost without the block. Its fields are then not judged. */
  readonly whenRemoved?: Judge;
}

export type Decisions = Readonly<Record<string, Decision>>;

export interface Loss {
  readonly path: string;
  readonly message: string;
}

export function lossesOf(decisions: Decisions, specs: Change['specs']): Loss[] {
  return lossesIn({ fields: decisions }, '', { ...specs, specs });
}

export function harmless(...names: readonly string[]): Decisions {
  return Object.fromEntries(names.map((name) => [name, 'harmless']));
}

export function fields(decisions: Decisions, whenRemoved?: string): Block {
  return {
    fields: decisions,
    ...(whenRemoved !== undefined && { whenRemoved: () => whenRemoved }),
  };
}

/** `levels` has the values from the weakest to the strongest. `undefined` is a field that is left out. */
export function ordered(levels: readonly unknown[], result: string): Judge {
  return ({ before, now }) =>
    levels.indexOf(now) < levels.indexOf(before) ? told(before, now, result) : undefined;
}

export function turnedOn(result: string): Judge {
  return ({ before, now }) => (now === true ? told(before, now, result) : undefined);
}

export function turnedOff(result: string): Judge {
  return ({ before, now }) => (before === true ? told(before, now, result) : undefined);
}

/** Without `fallback`, the number of a field that is left out is not known, and may be any. */
export function lowered(result: string, fallback?: number): Judge {
  return ({ before = fallback, now = fallback }) =>
    Number(now) >= Number(before) ? undefined : told(before, now, result);
}

/** These two never show a value, because it may be a password. */
export function removed(result: string): Judge {
  return ({ now }) => (now === undefined ? `left out: ${result}` : undefined);
}

export function changed(result: string): Judge {
  return () => `changed: ${result}`;
}

export function told(before: unknown, now: unknown, result: string): string {
  const shown = (value: unknown): string =>
    value === undefined ? 'left out' : JSON.stringify(value).replaceAll('"', '');
  return `${shown(before)} → ${shown(now)}: ${result}`;
}

function lossesIn(decision: Decision, path: string, change: Change): Loss[] {
  if (decision === 'harmless' || isDeepStrictEqual(change.before, change.now)) return [];
  if (typeof decision === 'object') return lossesInBlock(decision, path, change);
  const message = decision(change);
  return message === undefined ? [] : [{ path, message }];
}

function lossesInBlock(block: Block, path: string, change: Change): Loss[] {
  const { before, now, specs } = change;
  if (block.whenRemoved !== undefined) {
    if (now === undefined) return lossesIn(block.whenRemoved, path, change);
    // A feature that is new takes nothing away.
    if (before === undefined) return [];
  }
  return Object.entries(block.fields).flatMap(([name, inner]) =>
    lossesIn(inner, path === '' ? name : `${path}.${name}`, {
      before: (before as Values | undefined)?.[name],
      now: (now as Values | undefined)?.[name],
      specs,
    }),
  );
}
