/** Evaluates a filter expression on messages in the log. */

import type { Evaluate } from '../../protocol/mod.ts';
import type { PropertyReader } from '../../store/mod.ts';

export type RecordFilter = (logOffset: number, size: number) => boolean;

/** Passes messages for which `evaluate` is true. */
export function recordFilter(
  properties: Pick<PropertyReader, 'find'>,
  evaluate: Evaluate,
): RecordFilter {
  return (logOffset, size) => {
    const found = properties.find(logOffset, size);
    // A damaged record is found, and the queue repaired, when it is to be sent.
    return found === undefined || evaluate(found) === true;
  };
}
