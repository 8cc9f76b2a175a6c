/**
 * Checks a manifest with a valid schema: rules across fields, and fields that are not implemented
 * yet.
 */
import { isDeepStrictEqual } from 'node:util';
import type { TSchema } from 'typebox';
import { celValue, isTrue } from './cel.ts';
import { formatPath, type Problem, withDefaults } from './check.ts';
import type {
  LocalTransition,
  Named,
  Rule,
  Runner,
  TransitionRule,
  UnimplementedField,
} from './rule.ts';

export function brokenRules<Spec>(rules: readonly Rule<Spec>[], manifest: Named<Spec>): Problem[] {
  const self = scopesOf(manifest);
  return rules
    .filter(({ cel, at }) => !isTrue(cel, { self: self[at ?? 'spec'] }))
    .map(({ path, message }) => ({
      path,
      message: typeof message === 'string' ? message : message(manifest),
    }));
}

export function brokenTransitions<Spec>(
  rules: readonly (TransitionRule<Spec> | LocalTransition<Spec>)[],
  now: Named<Spec>,
  before: Named<Spec>,
): Problem[] {
  const self = scopesOf(now);
  const oldSelf = scopesOf(before);
  return rules
    .filter(
      ({ cel, at }) => !isTrue(cel, { self: self[at ?? 'spec'], oldSelf: oldSelf[at ?? 'spec'] }),
    )
    .map(({ path, message }) => ({
      path,
      message: typeof message === 'string' ? message : message(now, before),
    }));
}

/** What `self` means in a rule, by the rule's `at`. */
function scopesOf(manifest: Named<unknown>) {
  return {
    root: celValue(manifest),
    spec: celValue(manifest.spec),
    config: celValue(valueAt(manifest, ['spec', 'config'])),
  };
}

/**
 * The fields of `manifest` (with defaults) that `runner` has not implemented yet. Each problem points
 * to the innermost field that differs from its default, so that the error shows the line to change.
 */
export function unimplementedFields(
  rows: readonly UnimplementedField[],
  manifest: unknown,
  { schema, runner }: { readonly schema: TSchema; readonly runner: Runner },
): Problem[] {
  const defaults = defaultsOf(schema);
  return rows
    .filter(({ onlyIn }) => onlyIn !== runner)
    .flatMap(({ path, reason, remedy, works, onlyIn }) => {
      const steps = path.split('.');
      const value = valueAt(manifest, steps);
      if (works?.some((one) => isDeepStrictEqual(one, value)) === true) return [];
      const usual = works === undefined ? valueAt(defaults, steps) : NOTHING;
      return differences(value, usual, steps).map((place) => ({
        path: formatPath(place),
        message: `${show(valueAt(manifest, place))} is not ${POSSIBLE[onlyIn ?? 'nowhere']}: ${reason}; ${remedy}`,
        isUnimplemented: true,
      }));
    });
}

/** The wording of the refusal, keyed by the runner that has implemented the field. */
const POSSIBLE = {
  nowhere: 'possible here',
  operator: 'possible with `gantry up`',
} as const;

/** A marker that differs from every value in a manifest. */
const NOTHING = Symbol('nothing');

function differences(value: unknown, usual: unknown, steps: readonly string[]): string[][] {
  if (isDeepStrictEqual(value, usual)) return [];
  if (!isBlock(value) || !isBlock(usual)) return [[...steps]];
  return Object.keys(value).flatMap((name) =>
    differences(value[name], usual[name], [...steps, name]),
  );
}

function defaultsOf(schema: TSchema): unknown {
  return withDefaults(schema, { metadata: {}, spec: {} });
}

function valueAt(value: unknown, steps: readonly string[]): unknown {
  return steps.reduce<unknown>((inner, step) => (isBlock(inner) ? inner[step] : undefined), value);
}

function isBlock(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function show(value: unknown): string {
  if (Array.isArray(value)) return 'this list';
  return isBlock(value) ? 'this block' : JSON.stringify(value);
}
