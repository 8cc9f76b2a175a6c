/** Helpers and rows that the tables of this folder share. */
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

/** RocketMQ's other keys for TLS. */
export const tlsElsewhere = atDefault(
  "it counts only in JAVA_OPT of RocketMQ's commands, so move the lines of that file into this one",
  { 'tls.config.file': undefined },
);
