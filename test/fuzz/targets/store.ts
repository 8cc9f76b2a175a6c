/**
 * The files of a store. A store or a broker starts on them, because most numbers in a file do harm only
 * when they are used. Formats that a checksum hides are also read alone, with a repaired checksum.
 */
import { Epochs } from '../../../broker/replication/epochs.ts';
import { crc32, viewOf } from '../../../protocol/mod.ts';
import { type Disk, readBytes, replaceFile } from '../../../runtime/mod.ts';
import { HEADER_BYTES, readTable } from '../../../store/light/table-file.ts';
import { ScannedRecord, StoreError } from '../../../store/mod.ts';
import { STORE } from '../../fakes/broker-world.ts';
import { Simulation } from '../../simulation/mod.ts';
import type { Parser, Parsers } from '../parser.ts';
import { sampleRecord } from '../sample-record.ts';
import { fillStore, useBroker, useStore, writeAt } from '../stored-broker.ts';

const SAMPLE_BYTES_MAX = 262_144;
const stopped = await fillStore('stopped');
const stores = [stopped, await fillStore('killed')];

function pathsIn(disk: Disk, folder: string): string[] {
  return disk
    .list(folder)
    .flatMap(({ kind, name }) =>
      kind === 'file' ? `${folder}/${name}` : pathsIn(disk, `${folder}/${name}`),
    );
}

/** Samples are without the zeros at the end of their files. */
const files = stores.flatMap(({ disk, run }) =>
  pathsIn(disk, STORE).flatMap((path) => {
    const file = disk.open(path, 'read');
    const fileBytes = file.size();
    const bytes = Buffer.alloc(Math.min(fileBytes, SAMPLE_BYTES_MAX));
    file.read(bytes, 0);
    const used = bytes.subarray(0, bytes.findLastIndex((byte) => byte !== 0) + 1);
    return used.length === 0 || path.endsWith('.bak') ? [] : { path, fileBytes, used, run };
  }),
);

/** The first byte of an input chooses the file. */
function filesFor(use: typeof useStore, paths: RegExp): Parser {
  const wanted = files.filter(({ path }) => paths.test(path));
  return {
    samples: wanted.map(({ used }, index) => Buffer.concat([Buffer.of(index), used])),
    refusals: [StoreError],
    slowness: 20,
    read(input) {
      const { path, fileBytes, run } = wanted[(input[0] ?? 0) % wanted.length] as (typeof files)[0];
      return run(
        (disk) =>
          writeAt(disk, path, input.subarray(1), path.endsWith('.json') ? {} : { fileBytes }),
        use,
      );
    },
  };
}

function diskWith(path: string, bytes: Buffer): Disk {
  const { disk } = new Simulation(1).host('broker').boot();
  replaceFile(disk, path, bytes);
  return disk;
}

export const parsers: Parsers = {
  log: filesFor(useStore, /commitlog/),
  logInBroker: filesFor(useBroker, /commitlog/),
  queues: filesFor(useStore, /consumequeue/),
  index: filesFor(useStore, /index/),
  ownFiles: filesFor(useStore, /store\/(?:gantry|checkpoint|abort)/),
  compaction: filesFor(useBroker, /compaction/),
  timers: filesFor(useBroker, /timer/),
  metadata: filesFor(useBroker, /config/),
  record: {
    samples: [
      sampleRecord(),
      sampleRecord({ topic: 'a', body: Buffer.of(), properties: Buffer.of() }),
    ],
    refusals: [],
    read: (input) => new ScannedRecord().read(input, viewOf(input), 0, input.length),
  },
  lightTable: {
    samples: files
      .filter(({ used, run }) => run === stopped.run && used.includes('GLQ2'))
      .map(({ path }) => readBytes(stopped.disk, path)),
    refusals: [],
    slowness: 4,
    read(input) {
      if (input.length >= HEADER_BYTES + 8) {
        input.writeUInt32LE(crc32(input, 4, HEADER_BYTES));
        input.writeUInt32LE(input.length - HEADER_BYTES - 8, HEADER_BYTES + 4);
        input.writeUInt32LE(crc32(input, HEADER_BYTES + 4, input.length), HEADER_BYTES);
      }
      return readTable(diskWith('/table', input).open('/table', 'read'));
    },
  },
  // A checksum of 0 is not checked.
  epochs: {
    samples: ['2\n0\n1-0\n2-4096\n'],
    refusals: [],
    read: (input) => new Epochs(diskWith('/epochs', input), '/epochs').begin(3, 8192),
  },
};
