/** The version of a table. Readers with another version must fetch the table again. */
import type { DataVersion } from '../../../protocol/bodies/mod.ts';
import { int64Of } from '../../../protocol/mod.ts';

export const noVersion: DataVersion = { counter: 0, stateVersion: 0, timestamp: 0 };

export function nextVersion(version: DataVersion, wallMs: number): DataVersion {
  const { counter, stateVersion } = version;
  // A loaded counter may have any value. Like Java's counter, it wraps after the largest value.
  const next = int64Of(BigInt.asIntN(64, BigInt(counter) + 1n));
  return { counter: next, stateVersion, timestamp: wallMs };
}
