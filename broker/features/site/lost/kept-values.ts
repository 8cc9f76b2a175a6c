/**
 * The values of compacted topics that a lost tail has, but the log no longer. Their log offsets are
 * unknown, so they are chosen by time, and may include some that the other site has. A resend skips
 * those, as it skips each value for which the primary has a newer one.
 */
import { decodeRecords } from '../../../../protocol/mod.ts';
import type { ReplicaStore } from '../../../../store/mod.ts';

export type ValueStore = Pick<ReplicaStore, 'compactedTransfer' | 'minOffset'>;

/** The values of one read. `from` and `end` are queue offsets. */
export interface ValueRun {
  readonly topic: string;
  readonly queueId: number;
  readonly from: number;
  readonly end: number;
  readonly bytes: number;
}

/** Yields the runs with the values that were stored since `sinceMs`, and undefined for damage. */
export async function* listValueRuns(
  { compactedTransfer, minOffset }: ValueStore,
  sinceMs: number,
  isWanted: () => boolean,
): AsyncGenerator<ValueRun | undefined> {
  const offer = compactedTransfer.offer(minOffset);
  if (offer === undefined) yield undefined;
  for (const { logStart, queueId, topic } of offer?.queues ?? []) {
    for (let offset = 0; offset < logStart && isWanted();) {
      const records = await compactedTransfer.read(topic, queueId, offset);
      if (records === undefined) yield undefined;
      const all = splitValues(records ?? Buffer.alloc(0));
      offset = Math.min(logStart, (all.at(-1)?.queueOffset ?? logStart) + 1);
      const lost = all.filter((it) => it.queueOffset < logStart && it.storeTimestamp >= sinceMs);
      const bytes = lost.reduce((sum, it) => sum + it.bytes.length, 0);
      if (lost[0]) yield { topic, queueId, from: lost[0].queueOffset, end: offset, bytes };
    }
  }
}

/** The records of the run that compaction has left. Undefined if the queue is damaged. */
export async function readValueRun({ compactedTransfer }: ValueStore, run: ValueRun) {
  const values: Buffer[] = [];
  for (let offset = run.from; offset < run.end;) {
    const records = await compactedTransfer.read(run.topic, run.queueId, offset);
    if (records === undefined) return undefined;
    const all = splitValues(records);
    for (const { bytes, queueOffset } of all) if (queueOffset < run.end) values.push(bytes);
    offset = (all.at(-1)?.queueOffset ?? run.end) + 1;
  }
  return Buffer.concat(values);
}

export function splitValues(records: Buffer) {
  let end = 0;
  return Array.from(decodeRecords(records), ({ queueOffset, size, storeTimestamp }) => {
    end += size;
    return { queueOffset, storeTimestamp, bytes: records.subarray(end - size, end) };
  });
}
