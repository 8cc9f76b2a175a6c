/**
 * Assertions. A failed assertion is a bug, never an external failure: only `containment.ts` may catch
 * it and continue.
 */
export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

export function assert(condition: boolean, expected: string): asserts condition {
  if (!condition) throw new AssertionError(`Expected ${expected}`);
}
