/**
 * Limits how deep an object is nested. Parts of a spec may have any shape, and recursive functions
 * would otherwise run out of stack, which counts as a bug and ends the process.
 */

/** Levels of objects and lists; a pod template, the deepest usual one, has about fifteen. */
export const LEVELS_MAX = 64;

/** Not recursive itself, because this check protects the recursive functions. */
export function isTooDeep(value: unknown): boolean {
  let level: readonly unknown[] = [value];
  for (let depth = 0; depth <= LEVELS_MAX; depth++) {
    level = level.flatMap((one) =>
      typeof one === 'object' && one !== null ? Object.values(one) : [],
    );
    if (level.length === 0) return false;
  }
  return true;
}
