/**
 * Distinguishes bugs from other errors. Failures of the environment are errors of our own
 * (`KubeError`, `NetworkError`, …) or a plain `Error` of Node. Errors that the language throws,
 * such as a `TypeError`, are bugs. So input is checked where it arrives, and refused with an error
 * of our own.
 */
import { AssertionError } from '../../runtime/mod.ts';

const BUILT_IN_ERRORS = [
  TypeError,
  RangeError,
  ReferenceError,
  SyntaxError,
  EvalError,
  URIError,
] as const;

export function isBug(error: unknown): boolean {
  return error instanceof AssertionError || BUILT_IN_ERRORS.some((kind) => error instanceof kind);
}

/** Ignores a failure of the environment, and rethrows a bug, which ends the process. */
export function unlessBug(error: unknown): void {
  if (isBug(error)) throw error;
}
