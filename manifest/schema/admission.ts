/**
 * Rules that a stored object may go on breaking, because it is older than the rule. A new object must
 * obey them, and so must every change of an object that has obeyed them.
 */

import type { Problem } from './check.ts';
import { type Condition, meets } from './condition.ts';
import type { Rule } from './rule.ts';

export interface Admission {
  readonly path: string;
  readonly condition: Condition;
  readonly message: string;
}

/** `before` is the stored spec, if there is one. */
export function brokenAdmissions(
  admissions: readonly Admission[],
  spec: unknown,
  before?: unknown,
): Problem[] {
  return admissions
    .filter(({ condition }) => !meets(spec, condition))
    .filter(({ condition }) => before === undefined || meets(before, condition))
    .map(({ path, message }) => ({ path, message }));
}

/** The rule for the API server. A new object counts as one that has obeyed the rule before. */
export function admissionRule({
  path,
  condition,
  message,
}: Admission): Pick<Rule<never>, 'path' | 'cel'> & { message: string; optionalOldSelf: true } {
  const both = `[oldSelf.orValue(self), self].map(s, ${condition('s')})`;
  return { path, message, optionalOldSelf: true, cel: `${both} != [oldSelf.hasValue(), false]` };
}
