/** Clients send their version as an index into RocketMQ's list of versions. */

/** The index of RocketMQ 3.9. From this index on, each release has two entries: snapshot and final. */
const FIRST_REGULAR = 194;

/** Returns a name such as `4.9.4`, or the plain number for versions before 3.9. */
export function versionName(version: number): string {
  if (version < FIRST_REGULAR) return String(version);
  const index = version - 32;
  const minor = Math.floor(index / 20) + 1;
  const name = `${3 + Math.floor(minor / 10)}.${minor % 10}.${Math.floor((index % 20) / 2)}`;
  return index % 2 === 0 ? `${name}-SNAPSHOT` : name;
}
