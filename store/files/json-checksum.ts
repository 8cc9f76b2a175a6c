/**
 * The last member of a JSON file in `config/`, which other programs ignore:
 *
 *     "gantryChecksum":"SIZE-CRC-TIME"
 *
 * Size and CRC are those of the JSON without this member. The file gets TIME as its modification
 * time. A disk that changes a bit keeps size and time. Every other difference is an edit (ADR 51).
 */
import { fullCrc, joinCrcs } from '../../protocol/mod.ts';
import type { Disk, OpenFile } from '../../runtime/mod.ts';

const MEMBER = /,"gantryChecksum":"(\d+)-(\d+)-(\d+)"\}$/;
const MEMBER_BYTES_MAX = 80;
/** The clock of a file system lags by some milliseconds, and even an edit at once must be later. */
const EARLIER_MS = 50;

export class JsonChecksum {
  size = 0;
  crc = 0;

  add(part: Buffer): this {
    this.crc = joinCrcs(this.crc | 0, fullCrc(part, 0, part.length), part.length) >>> 0;
    this.size += part.length;
    return this;
  }

  /** `file` holds the parts that were added: an object that has members. Throws `DiskError`. */
  writeTo(file: OpenFile, nowMs: number): void {
    // An odd time never matches where times are coarse, and so could hide an edit.
    const timeMs = 2 * Math.floor(Math.max(0, nowMs - EARLIER_MS) / 2) + 1;
    file.write(
      Buffer.from(`,"gantryChecksum":"${this.size}-${this.crc}-${timeMs}"}`),
      this.size - 1,
    );
    file.setModifiedMs(timeMs);
  }
}

/** Whether `bytes`, read from `path`, have changed although nobody has written the file. */
export function isChangedByDisk(disk: Disk, path: string, bytes: Buffer): boolean {
  const member = MEMBER.exec(bytes.subarray(-MEMBER_BYTES_MAX).toString('latin1'));
  if (member === null) return false;
  const [size, crc, timeMs] = member.slice(1).map(Number);
  const found = new JsonChecksum().add(bytes.subarray(0, -member[0].length)).add(Buffer.from('}'));
  return found.crc !== crc && found.size === size && disk.modifiedMs(path) === timeMs;
}
