/**
 * `gantry-replica`: what a broker must remember about its log. The file has two copies of one page
 * each, `CRC JSON`, and the first valid copy counts. They are overwritten in place, one after the
 * other. So a full disk takes a change, a torn write leaves a whole copy, and damage brings no old
 * state back.
 *
 * Earlier versions have a marker file for each fact. A non-empty marker is never older than the state,
 * so it wins. Three markers are still written: after a rollback they say how far to trust the log.
 */

import type { MissedLog } from '../../../protocol/bodies/mod.ts';
import { crc32 } from '../../../protocol/mod.ts';
import { type Disk, type Log, readText, replaceFile } from '../../../runtime/mod.ts';
import { findDiskError, withFile } from './reserve-file.ts';

const COPY_BYTES = 4096;

/**
 * What a log may lack until it has caught up with a master, from the least to the most: what was not
 * synced; also what was synced; also metadata or its first files.
 */
export const LACKS = ['lost', 'restored', 'tables'] as const;
export type Lack = (typeof LACKS)[number];

/** Controllers compare logs by their last epoch, and then by their end. */
export interface Rank {
  readonly epoch: number;
  readonly end: number;
}

export interface Saved {
  /** The boot id of the machine at the last start. */
  readonly bootId?: string | undefined;
  /** The end of the log. Set by a stop that has synced the log, and kept until the next start. */
  readonly stoppedAt?: number | undefined;
  readonly lack?: Lack | undefined;
  /** Where the log of a group ended when this store began to run without elections. */
  readonly exit?: { readonly epoch: number; readonly offset: number } | undefined;
  /** The rank of the log before controllers without a history elected it, for up to `lastEpoch`. */
  readonly lone?: ({ readonly lastEpoch: number } & Rank) | undefined;
  /** Controllers that have lost their data may have to wait for this many brokers. */
  readonly groupSize?: number | undefined;
  /** The newest epochs that the controllers have reported. They expose an old copy of their state. */
  readonly seen?: { readonly masterEpoch: number; readonly setEpoch: number } | undefined;
  /** With two sites: the generation of this site, and what it last could not copy as the standby. */
  readonly generation?: number | undefined;
  readonly missed?: MissedLog | undefined;
  /** The site that `generation` belongs to, and the site that last answered at `otherSiteAddr`. */
  readonly siteName?: string | undefined;
  readonly otherSiteName?: string | undefined;
  /** The rest is for configured roles. The last start at which the log may have lost its end. */
  readonly loss?: { readonly logEnd: number; readonly wallMs: number } | undefined;
  /** Whether the last master of this store waited for this slave. */
  readonly origin?: 'async' | 'sync' | undefined;
  /** The end of the log when a person made this slave the master. */
  readonly promotedAt?: number | undefined;
  /** How much this master has acknowledged together with a slave. It is up to a second behind. */
  readonly acknowledgedEnd?: number | undefined;
}

const WORST: Saved = { origin: 'sync', acknowledgedEnd: Number.MAX_SAFE_INTEGER };

type Reader = (words: readonly string[], numbers: readonly number[]) => Saved | false;

/** What `gantry-NAME` says. A later row overrides an earlier one. */
const MARKERS: Readonly<Record<string, Reader>> = {
  loss: ([bootId, end, time]) => ({
    bootId,
    ...(time !== undefined && { loss: { logEnd: Number(end), wallMs: Number(time) } }),
  }),
  boot: ([word], [stoppedAt]) => {
    const lack = LACKS.find((one) => one === word);
    const isBootId = lack === undefined && word !== 'synced';
    return isBootId ? { lack, stoppedAt: undefined, bootId: word } : { lack, stoppedAt };
  },
  exit: (_, [epoch = 0, offset]) => offset !== undefined && { exit: { epoch, offset } },
  lone: (_, [lastEpoch = 0, epoch = 0, end]) =>
    end !== undefined && { lone: { lastEpoch, epoch, end } },
  origin: ([word], [promotedAt]) => ({
    origin: word === 'sync' ? 'sync' : 'async',
    promotedAt,
    acknowledgedEnd: undefined,
  }),
  acknowledged: (_, [acknowledgedEnd]) => ({ acknowledgedEnd }),
};

/** Empty for a new store, and for one from a backup or from RocketMQ. */
export function loadState(disk: Disk, folder: string, log: Log): Saved {
  const path = `${folder}/gantry-replica`;
  const saved = disk.exists(path) ? (readCopy(disk, path, 0) ?? readCopy(disk, path, 1)) : {};
  const all = { ...saved };
  for (const [name, read] of Object.entries(MARKERS)) {
    const text = readText(disk, `${folder}/gantry-${name}`);
    const numbers = text.match(/-?\d+/g)?.map(Number) ?? [];
    if (text !== '') Object.assign(all, read(text.split(' '), numbers));
  }
  if (saved !== undefined) return all;
  log.warn('gantry-replica is damaged: this log counts as incomplete');
  // A log without tables loses an election even to a shorter log, so only the marker may claim that.
  return { ...all, ...WORST, lack: all.lack === 'tables' ? 'tables' : 'restored' };
}

/** Without `isDurable`, a power cut may undo the save. Throws `DiskError`. */
export function saveState(disk: Disk, folder: string, saved: Saved, isDurable = true): void {
  const [path, json] = [`${folder}/gantry-replica`, JSON.stringify(saved)];
  const copy = Buffer.alloc(COPY_BYTES, ' ');
  copy.write(`${sumOf(json)} ${json}\n`);
  if (disk.exists(path)) {
    withFile(disk, path, (file) => {
      for (const place of isDurable ? [0, 1] : [0]) {
        file.write(copy, place * COPY_BYTES);
        if (isDurable) file.syncNow();
      }
    });
  } else replaceFile(disk, path, Buffer.concat([copy, copy]));
  if (isDurable) saveMarkers(disk, folder, saved);
}

function saveMarkers(disk: Disk, folder: string, { exit, lack, lone, stoppedAt }: Saved): void {
  const texts: Record<string, string | undefined> = {
    boot: lack ?? (stoppedAt === undefined ? undefined : `synced ${stoppedAt}`),
    exit: JSON.stringify(exit, ['epoch', 'offset']),
    lone: JSON.stringify(lone, ['lastEpoch', 'epoch', 'end']),
  };
  for (const name of Object.keys(MARKERS)) {
    const [path, text = ''] = [`${folder}/gantry-${name}`, texts[name]];
    if (readText(disk, path) === text) continue;
    if (text !== '' && findDiskError(() => replaceFile(disk, path, text)) === undefined) continue;
    if (!disk.exists(path)) continue;
    // This works on a full disk. A removal ends later, and could hit the next marker of this name.
    withFile(disk, path, (file) => {
      file.resize(0);
      file.syncNow();
    });
    if (!(name in texts)) disk.remove(path).catch(() => undefined);
  }
}

function readCopy(disk: Disk, path: string, place: number): Saved | undefined {
  const copy = Buffer.alloc(COPY_BYTES);
  withFile(disk, path, (file) => findDiskError(() => file.read(copy, place * COPY_BYTES)));
  const [, sum, json = ''] = /^(\d+) (\{.*\})/.exec(copy.toString()) ?? [];
  return Number(sum) === sumOf(json) ? (JSON.parse(json) as Saved) : undefined;
}

function sumOf(json: string): number {
  return crc32(Buffer.from(json), 0, Buffer.byteLength(json));
}
