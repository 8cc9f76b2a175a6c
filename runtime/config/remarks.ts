/**
 * Log entries for settings that were accepted but do not take effect as written. A server starts with a
 * file made for RocketMQ, and its log explains why a key has no effect.
 */
import type { Log } from '../mod.ts';
import type { SettingReading } from './read-setting.ts';
import { HIDDEN } from './shown-values.ts';

/** A log entry: a fixed sentence and the values that belong to it. */
export interface Note {
  readonly level: 'info' | 'warn';
  readonly sentence: string;
  readonly facts: Readonly<Record<string, unknown>>;
}

export class Remarks {
  readonly #keysWithoutMeaning = new Set<string>();
  readonly #reasons = new Map<string, string>();

  add(key: string, reading: Exclude<SettingReading, { kind: 'wrong' }>, place?: string): void {
    // If a key is given again, only its last value counts.
    this.#reasons.delete(key);
    if (reading.kind === 'as it is') return;
    // If the remark hides the key, add the setting's location, so that the user can find the line.
    const start = place && reading.remark?.startsWith(`"${HIDDEN}"`) ? `${place}: ` : '';
    if (reading.remark !== undefined) this.#reasons.set(key, start + reading.remark);
    else if (reading.kind === 'no effect') this.#keysWithoutMeaning.add(key);
  }

  get reasons(): string[] {
    return [...this.#reasons.values()];
  }

  notes(): Note[] {
    const keys = [...this.#keysWithoutMeaning].sort();
    return [
      ...(keys.length === 0
        ? []
        : [{ level: 'warn', sentence: 'Settings without meaning here', facts: { keys } } as const]),
      ...this.reasons.map((reason) => {
        return {
          level: 'warn',
          sentence: 'Setting does not hold as written',
          facts: { reason },
        } as const;
      }),
    ];
  }
}

export function logNotes(log: Log, notes: readonly Note[]): void {
  for (const { level, sentence, facts } of notes) log[level](sentence, facts);
}
