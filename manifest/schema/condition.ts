/**
 * Builds conditions on a spec in CEL. A path has dots, and any step of it may be missing. The CEL is
 * dense, because a CRD must fit into the annotation of `kubectl apply`.
 */
import { celValue, isTrue } from './cel.ts';

/** Returns the condition's CEL, given the CEL expression of the spec. */
export type Condition = (spec: string) => string;

export function meets(spec: unknown, condition: Condition): boolean {
  return isTrue(condition('self'), { self: celValue(spec) });
}

export function has(path: string): Condition {
  return (spec) => `${optional(spec, path)}.hasValue()`;
}

/** The flag is true. */
export function isSet(path: string, fallback = false): Condition {
  return (spec) => `${optional(spec, path)}.orValue(${fallback})`;
}

/** The text is one of `values`. A missing text counts as empty. */
export function is(path: string, ...values: readonly string[]): Condition {
  return (spec) => `(${optional(spec, path)}.orValue('') in ['${values.join("','")}'])`;
}

export function startsWith(path: string, prefix: string): Condition {
  return (spec) => `${optional(spec, path)}.orValue('').startsWith('${prefix}')`;
}

export function not(condition: Condition): Condition {
  return (spec) => `!${condition(spec)}`;
}

export function all(...conditions: readonly Condition[]): Condition {
  return (spec) => `(${conditions.map((condition) => condition(spec)).join('&&')})`;
}

export function some(...conditions: readonly Condition[]): Condition {
  return (spec) => `(${conditions.map((condition) => condition(spec)).join('||')})`;
}

export function choose(test: Condition, ifSo: Condition, otherwise: Condition): Condition {
  return (spec) => `(${test(spec)}?${ifSo(spec)}:${otherwise(spec)})`;
}

function optional(spec: string, path: string): string {
  return `${spec}.?${path.replaceAll('.', '.?')}`;
}
