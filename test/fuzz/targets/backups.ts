/** A backup as an archive, and the keys and manifests of backups in a bucket. */
import { Readable } from 'node:stream';
import {
  backupKey,
  beginSum,
  linkOf,
  listBackups,
  manifestSum,
  NO_LINK,
  partKey,
  requireManifest,
} from '../../../broker/features/backup/catalog.ts';
import { choose } from '../../../broker/features/backup/choice.ts';
import { offerOf } from '../../../broker/features/backup/compacted.ts';
import { download } from '../../../broker/features/backup/download.ts';
import { restore } from '../../../broker/features/backup/restore.ts';
import { BLOCK_BYTES, tarHeader } from '../../../broker/features/backup/tar.ts';
import { decryptArchive, encryptArchive, KeyFile } from '../../../broker/mod.ts';
import type { Key } from '../../../broker/security/keys/key.ts';
import { type Bucket, BucketError } from '../../../network/bucket/mod.ts';
import { Refusal } from '../../../network/bucket/refusals.ts';
import { S3Versions } from '../../../network/bucket/s3-versions.ts';
import { DiskError, type Runtime } from '../../../runtime/mod.ts';
import { StoreError } from '../../../store/mod.ts';
import { MemoryBucket } from '../../s3/memory-bucket.ts';
import { Simulation } from '../../simulation/mod.ts';
import { keyLine } from '../../stores/keys.ts';
import type { Parsers } from '../parser.ts';
import { sampleRecord } from '../sample-record.ts';

const origin = { cluster: 'c', id: 'i', group: 'g0' };
const record = sampleRecord();
const partAfter = (previous: string, start: number) => ({
  start,
  end: start + record.length,
  previous,
  sum: beginSum(previous).update(record).digest('hex'),
});
const firstPart = partAfter(NO_LINK, 0);
const lastPart = partAfter(linkOf(firstPart), firstPart.end);
const first = {
  ...origin,
  timeMs: 1000,
  followsMs: 0,
  start: 0,
  end: firstPart.end,
  head: linkOf(firstPart),
  addedBytes: 1,
  sum: NO_LINK,
};
const last = { ...first, timeMs: 3000, followsMs: 1000, end: lastPart.end, head: linkOf(lastPart) };
const queue = { topic: 'T', queueId: 0, logStart: 1, objects: [{ end: 1, sum: 'ab' }] };

function withBucket(
  keys: readonly string[],
  bytes: Buffer,
  use: (bucket: Bucket, runtime: Runtime) => Promise<unknown>,
) {
  const simulation = new Simulation(1, { eventsATurn: 4 });
  const runtime = simulation.host('broker').boot();
  const memory = new MemoryBucket();
  for (const key of keys) memory.objects.set(key, { bytes, writtenMs: 0 });
  return simulation.settle(use(memory.openedBy('broker', runtime.clock), runtime));
}

function repairChecksums(archive: Buffer): void {
  for (let at = 0; at + BLOCK_BYTES <= archive.length; at += BLOCK_BYTES) {
    if (archive[at] === 0) continue;
    const block = archive.subarray(at, at + BLOCK_BYTES).fill(' ', 148, 156);
    const sum = block.reduce((total, byte) => total + byte, 0);
    block.write(`${sum.toString(8).padStart(6, '0')}\0`, 148);
  }
}

function keysOf(bytes: Buffer): KeyFile {
  const file = { read: (into: Buffer) => bytes.copy(into), close: () => undefined };
  return new KeyFile({ open: () => file } as never, '/keys');
}

const keyFile = keysOf(Buffer.from(keyLine(1)));
const zeros = { below: () => 0, bytes: (count: number) => Buffer.alloc(count) };
const emptyStore = [tarHeader({ name: 'gantry.json', bytes: 0 }), Buffer.alloc(BLOCK_BYTES)];

function versionsWith(body: Buffer): S3Versions {
  return new S3Versions({
    folder: '',
    hasSeenVersions: () => true,
    ask: (_, read) =>
      Promise.try(() => read({ status: 200, headers: {}, body: Buffer.from(body) })),
  });
}

export const parsers: Parsers = {
  lifecycleRules: {
    samples: [
      '<LifecycleConfiguration><Rule><Prefix>a&amp;</Prefix><Status>Enabled</Status><NoncurrentVersionExpiration></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>',
    ],
    refusals: [BucketError, Refusal],
    read: (input) => versionsWith(input).keepsHidden('a&/'),
  },
  versionList: {
    samples: [
      '<ListVersionsResult><IsTruncated>false</IsTruncated><DeleteMarker><Key>a/1</Key><VersionId>2</VersionId><IsLatest>true</IsLatest></DeleteMarker><Version><Key>a/1</Key><VersionId>1</VersionId></Version></ListVersionsResult>',
    ],
    refusals: [BucketError, Refusal],
    read: (input) => Array.fromAsync(versionsWith(input).listHidden('a/')),
  },
  keyFile: {
    samples: [`${keyLine(1)}\nnone\nlost 0123456789ab\n`],
    refusals: [StoreError],
    read: keysOf,
  },
  encryptedArchive: {
    samples: [Buffer.concat([...encryptArchive(emptyStore, keyFile.current as Key, zeros)])],
    refusals: [StoreError],
    slowness: 2,
    read: (input) =>
      withBucket([], input, (_, { disk }) =>
        restore(disk, '/data/store', decryptArchive(Readable.from([input]), keyFile)),
      ),
  },
  archive: {
    samples: [
      Buffer.concat(
        [tarHeader({ name: 'gantry.json', bytes: 0 }), tarHeader({ name: 'config/a', bytes: 2 })],
        4 * BLOCK_BYTES,
      ),
    ],
    refusals: [StoreError, DiskError],
    slowness: 2,
    read(input) {
      repairChecksums(input);
      return withBucket([], input, (_, { disk }) =>
        restore(disk, '/data/store', Readable.from([input])),
      );
    },
  },
  // The time to restore, then one key in each line.
  keys: {
    samples: ['', '1970-01-01T00:00:02Z'].map((until) =>
      [
        until,
        backupKey(first),
        backupKey(last),
        partKey(origin, firstPart),
        partKey(origin, lastPart),
      ].join('\n'),
    ),
    refusals: [StoreError],
    read(input) {
      // A key in S3 has at most 1024 bytes.
      const [until = '', ...keys] = input
        .toString()
        .split('\n')
        .map((key) => key.slice(0, 1024));
      return withBucket(keys, record, async (bucket, runtime) => {
        const chosen = choose(await listBackups(bucket, 'c'), {
          ...origin,
          id: '',
          until,
          setGroups: ['g0'],
        });
        runtime.disk.makeFolder('/log');
        const log = { folder: '/log', fileBytes: 4096, keys: { find: () => undefined } };
        await download({ ...log, runtime, bucket }, chosen);
      });
    },
  },
  manifest: {
    samples: [
      JSON.stringify({
        formatVersion: 1,
        mappedFileSizeCommitLog: 4096,
        timerPrecisionMs: 1000,
        takenBy: 'a',
        role: 'master',
        compacted: [queue],
      }),
    ],
    refusals: [StoreError],
    read(input) {
      const backup = { ...first, sum: manifestSum(first, input) };
      return withBucket([backupKey(backup)], input, async (bucket) => {
        const { compacted = [] } = await requireManifest(bucket, backup);
        const [{ queues }, source] = offerOf(bucket, backup, compacted);
        for (const one of queues) await source.fetch(one, 1);
      });
    },
  },
};
