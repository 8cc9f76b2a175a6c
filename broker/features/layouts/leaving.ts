/** Gives the messages of moved keys to the broker group that has these keys now, a few at a time. */
import { decodeRecord, Failure, PROPERTY, PropertyList } from '../../../protocol/mod.ts';
import { splitRecords } from '../../../store/mod.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { placingHashOf } from '../../tables/topics/key-placement.ts';
import { versionOf } from './generations.ts';
import type { Placement } from './placement.ts';

/** A place among the queues of a broker group, which are read one after the other. */
export interface Cursor {
  readonly queueId: number;
  readonly offset: number;
}

export interface LeavingQuery extends Cursor {
  /** The broker group that asks, and the version of its newest generation. */
  readonly takerName: string;
  readonly layoutVersion: number;
  readonly leftAt: number;
}

export interface Leaving {
  readonly records: Buffer;
  /** Undefined at the end. */
  readonly next: Cursor | undefined;
  /** All answers together have at most so many records. */
  readonly recordsMax: number;
  /** Whether a compaction may have removed some of them, because their move had ended. */
  readonly isSwept: boolean;
}

/** Throws a `Failure` if the asker must try again later. */
export async function readLeaving(
  { store }: Pick<Kernel, 'store'>,
  { entry, moves, topic }: Placement,
  { layoutVersion, leftAt, takerName, ...cursor }: LeavingQuery,
): Promise<Leaving> {
  // An asker that does not know that a move has ended may have lost its values. It must learn that first.
  if (moves === undefined || versionOf(entry) !== layoutVersion || leftAt <= moves.version) {
    throw new Failure('ServiceNotAvailable', 'Cannot give the values: the layouts differ');
  }
  const ends = moves.endsAt(leftAt);
  const recordsMax = ends.reduce((sum, end) => sum + end, 0);
  const startOf = (id: number): number => (id === cursor.queueId ? cursor.offset : 0);
  const queueId = ends.findIndex((end, id) => id >= cursor.queueId && startOf(id) < end);
  if (queueId < 0) return { records: Buffer.alloc(0), next: undefined, recordsMax, isSwept: false };
  const queue = topic.stored.queue(queueId);
  const run = await store.compaction.readAll(queue, startOf(queueId), ends[queueId] ?? 0);
  if (run === undefined) throw unreadable(queueId);
  const records = run.records.filter((record) => {
    const { keyHash, offset } = keyedOf(record);
    const isAsked =
      moves.findQueueId(keyHash, takerName) !== undefined && moves.isOwed(keyHash, leftAt);
    return isAsked && moves.findLeftAt(queueId, offset, keyHash) === leftAt;
  });
  const isSwept = store.compaction.sweptVersionOf(queue) >= leftAt;
  return {
    records: Buffer.concat(records),
    next: { queueId, offset: run.next },
    recordsMax,
    isSwept,
  };
}

export function unreadable(queueId: number): Failure {
  const reason = 'its messages wait for replicas or for a repair';
  return new Failure('ServiceNotAvailable', `Cannot read queue ${queueId} now: ${reason}`);
}

export type Keyed = ReturnType<typeof keyedOf>;

export function keyedOf(bytes: Buffer) {
  const record = decodeRecord(bytes);
  const properties = new PropertyList().read(record.properties);
  const key = properties.get(PROPERTY.KEYS) ?? '';
  return {
    record,
    properties,
    key,
    keyHash: placingHashOf(properties),
    offset: record.queueOffset,
  };
}

export function listKeyed({ records }: Leaving): Keyed[] {
  return splitRecords(records).map(keyedOf);
}
