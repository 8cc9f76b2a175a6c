/** Helpers that keep the tables of this folder short. */
import type { Missing } from '../schema.ts';

export function keyList(keys: string): readonly string[] {
  return keys.trim().split(/\s+/);
}

/** Builds table rows with one shared `reason`. `fallbacks` has RocketMQ's default for each key. */
export function atDefault(
  reason: string,
  fallbacks: Readonly<Record<string, string | undefined>>,
): Record<string, Missing> {
  const rows = Object.entries(fallbacks).map(([key, fallback]) => {
    return [key, { ...(fallback !== undefined && { fallback }), reason }] as const;
  });
  return Object.fromEntries(rows);
}
