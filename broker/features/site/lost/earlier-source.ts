/**
 * Where the earlier part of a lost tail (`earlier-part.ts`) comes from: first from the store, and then
 * from the tail's folder. This is a storage format:
 *
 *     tiered      an `EarlierList`
 *     values-N    consecutive records of one compacted queue; absent if that queue was damaged
 */
import { type EarlierList, earlierList, type TieredFile } from '../../../../protocol/bodies/mod.ts';
import type { LostFiles, TailRange } from '../../../../store/mod.ts';
import { isInUse } from '../../tier/tiered-file.ts';
import { listValueRuns, readValueRun, type ValueRun, type ValueStore } from './kept-values.ts';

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
