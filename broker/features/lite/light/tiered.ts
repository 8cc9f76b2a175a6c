/** Reads messages of light queues that have left the log and are now only in tiered storage. */
import { decodeRecord } from '../../../../protocol/mod.ts';
import type {
  Boundary,
  LightQueue,
  LightRead,
  QueueStore,
  SearchStore,
} from '../../../../store/mod.ts';

/** A part of a queue from tiered storage: the remaining messages up to the offset `end`. */
export interface TieredPart {
  readonly end: number;
  readonly records: readonly { readonly offset: number; readonly record: Buffer }[];
}

/** Implemented by `tier/light-reads.ts`. */
export interface LightTier {
  find(queue: LightQueue, offset: number): TieredPart | undefined;
  loads(queue: LightQueue, offset: number, done: () => void): boolean;
  findByTime(queue: LightQueue, timeMs: number): Promise<number>;
}

export interface TieredParts {
  readonly store: QueueStore & SearchStore;
  readonly tiering: { readonly light: LightTier | undefined };
}

export function tierOf(
  { tiering }: TieredParts,
  queue: LightQueue,
  offset: number,
): LightTier | undefined {
  return queue.isOnlyInTier(offset) ? tiering.light : undefined;
}

/** Like `loads` of the store's light queues, but also loads messages from tiered storage. */
export function loadsMessages(
  parts: TieredParts,
  reads: readonly LightRead[],
  done: () => void,
): boolean {
  const { light } = parts.store;
  if (parts.tiering.light === undefined) return light.loads(reads, done);
  const loadsTiered = (): boolean => {
    let waiting = 0;
    const onLoaded = (): void => {
      if (--waiting === 0) done();
    };
    for (const { name, offset } of reads) {
      const queue = light.find(name);
      if (queue && tierOf(parts, queue, offset)?.loads(queue, offset, onLoaded)) waiting++;
    }
    return waiting > 0;
  };
  return light.loads(reads, () => loadsTiered() || done()) || loadsTiered();
}

/** 0 if there is no such queue. Rejects with a `Failure` if the tier cannot tell. */
export async function findOffsetByTime(
  parts: TieredParts,
  name: string,
  timeMs: number,
  boundary: Boundary,
): Promise<number> {
  const { store } = parts;
  const fromMs = boundary === 'LOWER' ? timeMs : timeMs + 1;
  const { first, servedFrom } = await store.whenLoaded(() => {
    const queue = store.light.find(name);
    if (queue === undefined) return { first: 0, servedFrom: 0 };
    const inLog = store.lightOffsetByTime(queue, fromMs, 'LOWER');
    const tier = tierOf(parts, queue, inLog - 1);
    return { servedFrom: queue.servedFrom, first: tier?.findByTime(queue, fromMs) ?? inLog };
  });
  return boundary === 'LOWER' ? await first : Math.max(servedFrom, (await first) - 1);
}

/** The time of the oldest message; undefined if there is none. Rejects like `findOffsetByTime`. */
export async function findEarliestTime(
  parts: TieredParts,
  name: string,
): Promise<number | undefined> {
  const { store } = parts;
  const offset = await findOffsetByTime(parts, name, 0, 'LOWER');
  await new Promise<void>(
    (done) => loadsMessages(parts, [{ name, offset, count: 1 }], done) || done(),
  );
  const queue = store.light.find(name);
  const tiered = queue && tierOf(parts, queue, offset)?.find(queue, offset)?.records[0];
  return tiered
    ? decodeRecord(tiered.record).storeTimestamp
    : queue && store.lightStoreTimeOf(queue, offset);
}
