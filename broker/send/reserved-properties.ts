/**
 * Properties that ask the broker for more than storing the message. The store refuses a message with
 * one of these properties until `destination.ts` has evaluated them.
 */
import {
  DELAY_PROPERTIES,
  Failure,
  formatProperties,
  PROPERTY,
  type PropertyLookup,
  PropertyNames,
  parseProperties,
} from '../../protocol/mod.ts';

/** This property is never stored: consumers could mistake its old receipt handle for a new one. */
export const STRIPPED = PROPERTY.POP_CHECK_POINT;

export const FEATURE_NAMES: readonly string[] = [
  PROPERTY.INNER_NUM,
  ...DELAY_PROPERTIES,
  PROPERTY.TRANSACTION,
  PROPERTY.PRIORITY,
  PROPERTY.LITE_TOPIC,
  PROPERTY.INNER_MULTI_DISPATCH,
  STRIPPED,
];

export const featureProperties: PropertyNames = new PropertyNames([
  ...FEATURE_NAMES,
  PROPERTY.SENDER_TENANT,
]);

/** Throws if a plain message has the batch property `INNER_NUM`, which would mislead consumers. */
export function requireNoBatch(properties: PropertyLookup): void {
  const count = properties.get(PROPERTY.INNER_NUM);
  if (count === undefined) return;
  throw new Failure(
    'IllegalMessage',
    `Cannot store the message: the property ${PROPERTY.INNER_NUM}=${count} is for batches, and its system flags are those of a plain message`,
  );
}

export function withoutProperty<T extends string | Buffer>(
  properties: T,
  name: string,
): T | string {
  if (!properties.includes(name)) return properties;
  const others = parseProperties(properties);
  return others.delete(name) ? formatProperties(others) : properties;
}
