/**
 * The objects by which masters that use one folder learn of each other. They are empty, because one
 * listing of their names says all. This is a storage format.
 *
 *     FOLDER/owners/WRITER_BEAT_EPOCH_ROLE_ADDRESS    a master uses the folder, or did
 *     FOLDER/owners/dispute_UNTIL_ADDRESS             two masters have used it at the same time
 */
import type { Bucket } from '../../../../network/bucket/mod.ts';

const MARK = /^([\da-f]{16})_(\d+)_(\d+)_(owner|moved|guest|stranger)_(.*)$/;
const DISPUTE = /^dispute_(\d+)_(.*)$/;

export interface Mark {
  /** Random, and new each time that a broker becomes the master. */
  readonly writer: string;
  /** Grows with each mark of the writer. */
  readonly beat: number;
  readonly epoch: number;
  /**
   * A `guest` leaves the folder to another master. A `moved` store may be a copy. A `stranger` has no
   * objects here, and only asks whether the owner runs.
   */
  readonly role: 'owner' | 'moved' | 'guest' | 'stranger';
  readonly address: string;
}

export interface Dispute {
  readonly untilMs: number;
  /** The master that the writer of this object has met. */
  readonly address: string;
}

export type Stored<T> = T & { readonly key: string };

export function markKey(folder: string, { address, beat, epoch, role, writer }: Mark): string {
  return `${marksIn(folder)}${[writer, beat, epoch, role, address].join('_')}`;
}

export function disputeKey(folder: string, { address, untilMs }: Dispute): string {
  return `${marksIn(folder)}dispute_${untilMs}_${address}`;
}

export function marksIn(folder: string): string {
  return `${folder}owners/`;
}

/** The marks are sorted by their beat. */
export async function listMarks(bucket: Pick<Bucket, 'list'>, folder: string) {
  const marks: Stored<Mark>[] = [];
  const disputes: Stored<Dispute>[] = [];
  for await (const page of bucket.list(marksIn(folder))) {
    for (const { key } of page) {
      const name = key.slice(marksIn(folder).length);
      const [, writer, beat, epoch, role, address = ''] = MARK.exec(name) ?? [];
      const numbers = { beat: Number(beat), epoch: Number(epoch) };
      const who = { role: role as Mark['role'], address };
      if (writer) marks.push({ key, writer, ...numbers, ...who });
      const [, until, met = ''] = DISPUTE.exec(name) ?? [];
      if (until) disputes.push({ key, untilMs: Number(until), address: met });
    }
  }
  return { marks: marks.sort((one, other) => one.beat - other.beat), disputes };
}
