/** The priority of a message. */
import type { PropertyLookup } from './property-list.ts';
import { PROPERTY } from './property-names.ts';

export const PRIORITY_MAX = 2 ** 31 - 1;

/** As in RocketMQ, a value that is not an integer from 0 to `PRIORITY_MAX` means "no priority". */
export function priorityOf(properties: PropertyLookup): number | undefined {
  const text = properties.get(PROPERTY.PRIORITY);
  if (text === undefined || !/^\+?\d+$/.test(text)) return undefined;
  const priority = Number(text);
  return priority <= PRIORITY_MAX ? priority : undefined;
}
