/** Shorthands for JSON schemas. Each schema provides validation, a type and OpenAPI documentation. */
import Type, { type TProperties, type TSchema } from 'typebox';
import Value from 'typebox/value';

export const text = Type.String();
export const number = Type.Number();
export const flag = Type.Boolean();
export const optional = Type.Optional;
export const list = Type.Array;
export const object = Type.Object;

/** The schema for the name of a topic, group, broker or user. */
export const name = Type.String({ minLength: 1, maxLength: 400 });

/** Null means that the value is not known. */
export function orNull<T extends TSchema>(schema: T) {
  return Type.Union([schema, Type.Null()]);
}

export function oneOf<const T extends readonly string[]>(...values: T) {
  return Type.Unsafe<T[number]>({ type: 'string', enum: values });
}

export function whole(minimum: number, maximum = Number.MAX_SAFE_INTEGER) {
  return Type.Integer({ minimum, maximum });
}

export function described<T extends TSchema>(schema: T, description: string): T {
  return Object.create(Object.getPrototypeOf(schema) as object, {
    ...Object.getOwnPropertyDescriptors(schema),
    description: { value: description, enumerable: true },
  }) as T;
}

export function strict<T extends TProperties>(properties: T) {
  return Type.Object(properties, { additionalProperties: false });
}

export function dictionary<T extends TSchema>(value: T) {
  return Type.Record(Type.String(), value);
}

/**
 * Explains why a value does not match the schema, without quoting the value. If `hasSecrets` is set,
 * unknown keys are not quoted either, because a typo can put a password into a key.
 */
export function findMismatch(
  schema: TSchema,
  value: unknown,
  { hasSecrets = false } = {},
): string | undefined {
  if (Value.Check(schema, value)) return undefined;
  const errors = Value.Errors(schema, value);
  const error = errors.find(({ keyword }) => keyword === 'additionalProperties') ?? errors[0];
  if (error === undefined) return 'it is not valid';
  const place = error.instancePath.slice(1).replaceAll('/', '.') || 'it';
  if (error.keyword === 'additionalProperties') {
    if (hasSecrets) {
      return `${place} has an unknown field: check the spelling, and the space after each colon`;
    }
    return `${place} has the unknown field ${error.params.additionalProperties[0]?.slice(0, 60)}`;
  }
  if (error.keyword !== 'enum') return `${place} ${error.message}`;
  return `${place} must be one of ${error.params.allowedValues.join(', ')}`;
}

export type DeepReadonly<T> = T extends object
  ? { readonly [K in keyof T]: DeepReadonly<T[K]> }
  : T;

export type Shape<T extends TSchema> = DeepReadonly<Type.Static<T>>;
