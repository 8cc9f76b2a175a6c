/** Keeps settings out of the file of a role if the role would refuse to start with them. Pure. */
import type { KeyTable, Properties } from '../../../../manifest/mod.ts';

export interface CheckedProperties {
  /** The settings that the role will start with. */
  readonly properties: Properties;
  readonly refused: ReadonlyMap<string, string>;
  /** Why this version would not start even with `properties`. An earlier version may. */
  readonly whyUnstartable?: string;
}

/**
 * Removes from `wanted` the settings that would prevent the role from starting. A refused key keeps its
 * value from `current`, so that a typo neither stops a broker nor resets a setting to its default.
 */
export function checkProperties(
  wanted: Properties,
  current: Properties | undefined,
  keys: KeyTable,
): CheckedProperties {
  const refused = keys.refusals(wanted);
  if (refused.size === 0) return { properties: wanted, refused };
  const now = current ?? {};
  const kept = Object.entries(wanted).flatMap(([key, value]) => {
    if (!refused.has(key)) return [[key, value] as const];
    const before = now[key];
    return before === undefined || before === value ? [] : [[key, before] as const];
  });
  const properties = Object.fromEntries(kept);
  const left = keys.refusals(properties);
  if (left.size === 0) return { properties, refused };
  // Each key is valid by itself, but the combination is invalid. Keep the current file if that helps.
  if (current !== undefined && keys.refusals(current).size === 0) {
    return { properties: current, refused: new Map([...refused, ...left]) };
  }
  const byKey = new Map([...refused].filter(([key]) => !left.has(key)));
  return { properties, refused: byKey, whyUnstartable: [...left.values()].join('; ') };
}
