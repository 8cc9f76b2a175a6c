/**
 * Backs up the records of compacted topics that have left the log. The objects in the bucket are:
 *
 *     CLUSTER/compacted/ID/GROUP/START_SUM    consecutive records of one queue
 *
 * START is the offset at which the log of the backup begins, and SUM is the SHA-256 of the bytes. The
 * manifest lists the objects. Backups with the same START and encryption key share the objects. Any
 * other backup uploads them all again. Encrypted objects are named as `catalog.ts` describes.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Bucket } from '../../../network/bucket/mod.ts';
import { decodeRecords } from '../../../protocol/mod.ts';
import {
  type CompactedOffer,
  type CompactedTransfer,
  type OfferSource,
  StoreError,
} from '../../../store/mod.ts';
import type { Key } from '../../security/keys/key.ts';
import {
  type Backup,
  beginSum,
  type CompactedQueue,
  findManifest,
  folderOf,
  isIntact,
  KEY_SUFFIX,
  keySuffix,
  type Origin,
  offsetName,
  unusableObject,
} from './catalog.ts';

const NAME = new RegExp(String.raw`^(\d{20})_[\da-f]{64}${KEY_SUFFIX}$`);
const OBJECT_BYTES = 2 * 1024 * 1024;

export interface CompactedParts {
  readonly bucket: Bucket;
  readonly origin: Origin;
  readonly key: Key | undefined;
  readonly transfer: Pick<CompactedTransfer, 'offer' | 'read'>;
  readonly onWritten: (bytes: number) => void;
}

/** Uploads the compacted queues for the backup from `start` to `end`, which continues `before`. */
export async function uploadCompacted(
  parts: CompactedParts,
  { start, end }: Pick<Backup, 'start' | 'end'>,
  before: Backup | undefined,
): Promise<CompactedQueue[]> {
  const offered = requireOffered(parts, start).filter(({ logStart }) => logStart > 0);
  if (offered.length === 0) return [];
  const former = await findShared(parts, start, before);
  if (isDeepStrictEqual(placesOf(former), placesOf(offered))) return [...former];
  const queues: CompactedQueue[] = [];
  for (const queue of offered) {
    if (queue.copiedEnd < queue.logStart) throw notNow(queue.topic);
    queues.push({ ...queue, objects: await uploadQueue(parts, start, queue) });
  }
  // If compaction has removed a message, the newer message that replaced it must be in the backup.
  const early = requireOffered(parts, end).find(({ logStart, reliedEnd }) => reliedEnd > logStart);
  if (early !== undefined) throw notNow(early.topic);
  return queues;
}

export function offerOf(
  bucket: Bucket,
  backup: Backup,
  queues: readonly CompactedQueue[],
): [CompactedOffer, OfferSource] {
  const byPlace = new Map(queues.map((queue) => [`${queue.topic} ${queue.queueId}`, queue]));
  const fetch: OfferSource['fetch'] = async ({ topic, queueId }, offset) => {
    const object = byPlace.get(`${topic} ${queueId}`)?.objects.find(({ end }) => end > offset);
    if (object === undefined) return Buffer.alloc(0);
    const { keyId } = backup;
    const { sum } = object;
    const key = keyOf(backup, backup.start, sum, keyId);
    const bytes = await bucket.find(key);
    if (bytes === undefined || !isIntact({ keyId, previous: '', sum }, bytes)) {
      throw unusableObject(key, bytes);
    }
    return bytes;
  };
  return [
    { logOffset: backup.start, queues },
    { fetch, requireWanted: () => undefined },
  ];
}

/**
 * Removes the objects that no backup needs. Keeps those that a backup in progress may have written:
 * objects whose START is later than that of all backups, and new objects with another encryption key.
 */
export async function removeUnusedCompacted(
  bucket: Pick<Bucket, 'list' | 'remove'>,
  origin: Origin,
  backups: readonly Backup[],
): Promise<void> {
  const folder = folderOf('compacted', origin);
  const used = new Set(backups.map(({ keyId, start }) => `${start} ${keyId}`));
  const lastStart = backups.at(-1)?.start ?? 0;
  const firstMs = backups[0]?.writtenMs ?? 0;
  const unused: string[] = [];
  for await (const page of bucket.list(folder)) {
    const old = page.filter(({ key, writtenMs }) => {
      const [, digits, keyId] = NAME.exec(key.slice(folder.length)) ?? [];
      const start = Number(digits);
      const isPast = start < lastStart || (start === lastStart && writtenMs < firstMs);
      return isPast && !used.has(`${start} ${keyId}`);
    });
    unused.push(...old.map(({ key }) => key));
  }
  for (const key of unused) await bucket.remove(key);
}

function requireOffered({ transfer }: CompactedParts, logOffset: number): CompactedOffer['queues'] {
  const offer = transfer.offer(logOffset);
  if (offer !== undefined) return offer.queues;
  throw new StoreError('Backup', 'Cannot copy compacted topics: a queue is being repaired');
}

/** The queues of `before`, if the new backup can use them. What is missing or damaged is written again. */
async function findShared(
  { bucket, key, origin }: CompactedParts,
  start: number,
  before: Backup | undefined,
): Promise<readonly CompactedQueue[]> {
  if (before?.start !== start || before.keyId !== key?.id) return [];
  const queues = (await findManifest(bucket, before))?.compacted ?? [];
  const stored = new Set<string>();
  for await (const page of bucket.list(`${folderOf('compacted', origin)}${offsetName(start)}_`)) {
    for (const object of page) stored.add(object.key);
  }
  const isStored = ({ sum }: { sum: string }) => stored.has(keyOf(origin, start, sum, key?.id));
  return queues.every(({ objects }) => objects.every(isStored)) ? queues : [];
}

async function uploadQueue(
  { bucket, key, onWritten, origin, transfer }: CompactedParts,
  start: number,
  { logStart, queueId, topic }: CompactedOffer['queues'][number],
): Promise<CompactedQueue['objects']> {
  const objects: { end: number; sum: string }[] = [];
  let runs: Buffer[] = [];
  let end = 0;
  let isDone = false;
  while (!isDone) {
    const run = await transfer.read(topic, queueId, end);
    if (run === undefined) throw notNow(topic);
    runs.push(run);
    for (const { queueOffset } of decodeRecords(run)) end = queueOffset + 1;
    isDone = run.length === 0 || end >= logStart;
    const size = runs.reduce((sum, { length }) => sum + length, 0);
    if (size < (isDone ? 1 : OBJECT_BYTES)) continue;
    const bytes = Buffer.concat(runs);
    const sum = sumOf(bytes, key);
    await bucket.write(keyOf(origin, start, sum, key?.id), bytes);
    onWritten(size);
    objects.push({ end, sum });
    runs = [];
  }
  return objects;
}

function placesOf(queues: CompactedOffer['queues']): string[] {
  return queues.map((one) => `${one.topic} ${one.queueId} ${one.logStart} ${one.lacksKeys}`).sort();
}

function keyOf(origin: Origin, start: number, sum: string, keyId: string | undefined): string {
  return `${folderOf('compacted', origin)}${offsetName(start)}_${sum}${keySuffix(keyId)}`;
}

function sumOf(bytes: Buffer, key: Key | undefined): string {
  const sum = beginSum('').update(bytes).digest('hex');
  return key?.hide(sum) ?? sum;
}

function notNow(topic: string): StoreError {
  return new StoreError(
    'Backup',
    `Cannot copy the compacted topic ${topic}: its files are changing`,
  );
}
