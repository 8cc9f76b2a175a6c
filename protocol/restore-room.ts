/**
 * How a broker says that a backup does not fit on its disk. The broker has no open port then, so the
 * operator reads the size from its last output.
 */

const MIB = 2 ** 20;
/** Queues and index need room too, and the restored broker must take messages. */
const DISK_PER_LOG_BYTE = 1.5;

export function describeRestoreRoom(logBytes: number): string {
  const mebibytes = Math.ceil((DISK_PER_LOG_BYTE * logBytes) / MIB);
  return `the disk is too small for the backup. Enlarge it to ${mebibytes} MiB or more`;
}

/** The bytes that a text of `describeRestoreRoom` in this output asks for. */
export function findRestoreRoom(output: string): number | undefined {
  const [, mebibytes] = /too small for the backup\. Enlarge it to (\d+) MiB/.exec(output) ?? [];
  return mebibytes === undefined ? undefined : Number(mebibytes) * MIB;
}
