/**
 * Where the earlier part of a lost tail (`earlier-part.ts`) comes from: first from the store, and then
 * from the tail's folder. This is a storage format:
 *
 *     tiered      an `EarlierList`
 *     values-N    consecutive records of one compacted queue; absent if that queue was damaged
 *
 * The values are those of compacted topics that the log no longer has. Their log offsets are
 * unknown, so they are chosen by time, and may include some that the other site has. A resend skips
 * those, as it skips each value for which the primary has a newer one.
 */
import { type EarlierList, earlierList, type TieredFile } from '../../../../protocol/bodies/mod.ts';
import { decodeRecords } from '../../../../protocol/mod.ts';
import type { LostFiles, ReplicaStore, TailRange } from '../../../../store/mod.ts';
import { isInUse } from '../../tier/tiered-file.ts';

const LIST = 'tiered';
const valuesName = (index: number): string => `values-${index}`;

export interface EarlierSource {
  readonly list: EarlierList;
  /** The disk space that a copy still needs. */
  readonly unsavedBytes: number;
  /** Resolves with undefined if these values are damaged. */
  readonly readValues: (index: number) => Promise<Buffer | undefined>;
}

/** `fork` is where the logs of the sites begin to differ; 0 if that is unknown. */
export async function findInStore(
  store: ValueStore,
  catalog: readonly TieredFile[],
  fork: number,
  isWanted: () => boolean,
): Promise<EarlierSource> {
  const { minOffset } = store;
  const files = catalog.filter((it) => it.end > fork && it.start < minOffset && isInUse(it));
  const sinceMs = findLastStoreMs(catalog.filter(({ end }) => end <= fork));
  const runs: (ValueRun | undefined)[] = [];
  for await (const run of listValueRuns(store, sinceMs, isWanted)) runs.push(run);
  return {
    list: { catalog: { files }, valueRuns: runs.length, mayBeShared: fork === 0 },
    unsavedBytes: runs.reduce((sum, run) => sum + (run?.bytes ?? 0), 0),
    readValues: async (index) => runs[index] && (await readValueRun(store, runs[index])),
  };
}

/** Adds the source to the unfinished copy of `tail`. Rejects with `DiskError`. */
export async function saveSource(
  files: LostFiles,
  tail: TailRange,
  { list, readValues }: EarlierSource,
  isWanted: () => boolean,
): Promise<void> {
  await files.attach(tail, LIST, earlierList.encode(list));
  for (let index = 0; index < list.valueRuns && isWanted(); index++) {
    const values = await readValues(index);
    if (values !== undefined) await files.attach(tail, valuesName(index), values);
  }
}

/** Undefined if the list is damaged. */
export function findSaved(files: LostFiles, tail: TailRange): EarlierSource | undefined {
  const bytes = files.findAttached(tail, LIST);
  if (bytes === undefined) return undefined;
  const readValues = (index: number) =>
    Promise.resolve(files.findAttached(tail, valuesName(index)));
  return { list: earlierList.decode(bytes), unsavedBytes: 0, readValues };
}

/** No record after these files was stored before this time. */
export function findLastStoreMs(files: readonly TieredFile[]): number {
  return files.reduce((ms, { lastMs }) => Math.max(ms, lastMs), 0);
}

type ValueStore = Pick<ReplicaStore, 'compactedTransfer' | 'minOffset'>;

/** The values of one read. `from` and `end` are queue offsets. */
interface ValueRun {
  readonly topic: string;
  readonly queueId: number;
  readonly from: number;
  readonly end: number;
  readonly bytes: number;
}

/** Yields the runs with the values that were stored since `sinceMs`, and undefined for damage. */
async function* listValueRuns(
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
async function readValueRun({ compactedTransfer }: ValueStore, run: ValueRun) {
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
