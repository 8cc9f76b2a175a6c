/** Helpers that keep the tables of this folder short. */
import type { Missing } from '../schema.ts';

export function keyList(keys: string): readonly string[] {
  return keys.trim().split(/\s+/);
}

/** Makes rows that share a reason. `fallbacks` has RocketMQ's defaults, which match our behaviour. */
export function atDefault(
  reason: string,
  fallbacks: Readonly<Record<string, string | undefined>>,
): Record<string, Missing> {
  const rows = Object.entries(fallbacks).map(([key, fallback]) => {
    return [key, { ...(fallback !== undefined && { fallback }), reason }] as const;
  });
  return Object.fromEntries(rows);
}
