/** Evaluates a filter expression on messages in the log. */

import type { Evaluate } from '../../protocol/mod.ts';
import type { PropertyReader, QueueQuery } from '../../store/mod.ts';

export type RecordFilter = NonNullable<QueueQuery['accepts']>;

/** One read evaluates about this many values, which takes some milliseconds. */
const VALUES_PER_READ = 100_000;

/** Passes messages for which `evaluate` is true. */
export function recordFilter(
  properties: Pick<PropertyReader, 'find'>,
  evaluate: Evaluate,
): RecordFilter {
  const accepts = (logOffset: number, size: number): boolean => {
    const found = properties.find(logOffset, size);
    // A damaged record is found, and the queue repaired, when it is to be sent.
    return found === undefined || evaluate(found) === true;
  };
  accepts.examinedMax = Math.ceil(VALUES_PER_READ / (evaluate.valueCount ?? 1));
  return accepts;
}
