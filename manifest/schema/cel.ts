/** Evaluates the CEL of rules, with the results of an API server. */
import { Environment, EvaluationError, type ParseResult } from '@marcbachmann/cel-js';
import { LEVELS_MAX } from './depth.ts';

export type CelValue = ReadonlyMap<string, CelValue> | readonly CelValue[] | Scalar;
type Scalar = string | bigint | number | boolean | null;

export interface Variables {
  readonly self: CelValue | undefined;
  readonly oldSelf?: CelValue | undefined;
}

let environment: Environment | undefined;

/** Each expression is parsed at its first use. Bound: only the rules of the kinds are keys. */
const programs = new Map<string, ParseResult>();

/** An expression that cannot be evaluated for these values is false. */
export function isTrue(cel: string, variables: Variables): boolean {
  try {
    return programs.getOrInsertComputed(cel, parse)(variables) === true;
  } catch (error) {
    if (error instanceof EvaluationError) return false;
    throw error;
  }
}

/** Whole numbers become integers, and the reserved word `namespace` is escaped as in Kubernetes. */
export function celValue(value: unknown, levelsLeft = LEVELS_MAX): CelValue {
  if (typeof value === 'number' && Number.isInteger(value)) return BigInt(value);
  if (typeof value !== 'object' || value === null) return value as Scalar;
  if (levelsLeft === 0) return null;
  if (Array.isArray(value)) return value.map((item) => celValue(item, levelsLeft - 1));
  const fields = new Map<string, CelValue>();
  for (const [name, field] of Object.entries(value)) {
    if (field === undefined) continue;
    fields.set(name === 'namespace' ? '__namespace__' : name, celValue(field, levelsLeft - 1));
  }
  return fields;
}

function parse(cel: string): ParseResult {
  environment ??= new Environment({ enableOptionalTypes: true })
    .registerVariable('self', 'dyn')
    .registerVariable('oldSelf', 'dyn');
  return environment.parse(cel);
}
