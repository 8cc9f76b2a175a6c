/**
 * The file `gantry-replica` holds what a broker must remember about its log. It has two copies of one
 * page each, in the form `CRC JSON`. The first valid copy is used. The copies are overwritten in place,
 * one after the other. So a change works on a full disk, a torn write leaves one whole copy, and damage
 * never brings back an old state.
 *
 * The file `gantry-rank` repeats, in the same form, the facts that change a log's rank in an election.
 * It is read only if `gantry-replica` is lost or damaged, and is empty or absent without such facts.
 */

import type { MissedLog } from '../../../protocol/bodies/mod.ts';
import { crc32 } from '../../../protocol/mod.ts';
import { type Disk, type Log, readText, replaceFile } from '../../../runtime/mod.ts';
import { readMarkerFiles, removeMarkerFiles } from '../../../store/mod.ts';
import { findDiskError, withFile } from './reserve-file.ts';

const COPY_BYTES = 4096;

/**
 * What a log may lack until it has caught up with a master, from least to most. `lost`: unsynced
 * records. `restored`: synced records too. `tables`: also its metadata or its first files.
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
  /** The end of the log at the last stop, if the stop synced the log. Cleared at the next start. */
  readonly stoppedAt?: number | undefined;
  readonly lack?: Lack | undefined;
  /** The epoch and end of the log when this store left its group and began to run without elections. */
  readonly exit?: { readonly epoch: number; readonly offset: number } | undefined;
  /** See `ReplicaState.formerRank`. The rank is valid while `lastEpoch` is the log's last epoch. */
  readonly lone?: ({ readonly lastEpoch: number } & Rank) | undefined;
  /** The size that the group has reached: see `../copies.ts`. Controllers without data wait for it. */
  readonly groupSize?: number | undefined;
  /** The newest epochs received from the controllers. Used to detect controllers with stale state. */
  readonly seen?: { readonly masterEpoch: number; readonly setEpoch: number } | undefined;
  /** With two sites: this site's generation, and the last messages that it missed as the standby. */
  readonly generation?: number | undefined;
  readonly missed?: MissedLog | undefined;
  /** The site that `generation` belongs to, and the site that last answered at `otherSiteAddr`. */
  readonly siteName?: string | undefined;
  readonly otherSiteName?: string | undefined;
  /** The fields below are for configured roles. `loss`: the last start that may have lost records. */
  readonly loss?: { readonly logEnd: number; readonly wallMs: number } | undefined;
  /** `sync` if the master that this slave last followed waited for it; otherwise `async`. */
  readonly origin?: 'async' | 'sync' | undefined;
  /** The end of the log when an administrator promoted this slave to master. */
  readonly promotedAt?: number | undefined;
  /** Log offset up to which messages were acknowledged and a slave had them. May lag by a second. */
  readonly acknowledgedEnd?: number | undefined;
}

const WORST: Saved = { origin: 'sync', acknowledgedEnd: Number.MAX_SAFE_INTEGER };

/** The state is empty for a new store, and for a store from a backup or from RocketMQ. */
export function loadState(disk: Disk, folder: string, log: Log): Saved {
  const saved = readSaved(disk, folder);
  const state = {
    ...(saved ?? readCopy(disk, `${folder}/gantry-rank`, 0)),
    ...readMarkerFiles(disk, folder),
  };
  if (saved !== undefined || !disk.exists(`${folder}/gantry-replica`)) return state;
  log.warn('gantry-replica is damaged: this log counts as incomplete');
  // Assume missing tables only if that is known: a log without tables may lose to a shorter log.
  return { ...state, ...WORST, lack: state.lack === 'tables' ? 'tables' : 'restored' };
}

/** For the start of a broker, which needs the size before it opens the store. */
export function readGroupSize(disk: Disk, folder: string): number | undefined {
  return readSaved(disk, folder)?.groupSize;
}

/** If `isDurable` is false, a power cut may undo the save. Throws `DiskError`. */
export function saveState(disk: Disk, folder: string, saved: Saved, isDurable = true): void {
  const path = `${folder}/gantry-replica`;
  const copy = Buffer.alloc(COPY_BYTES, ' ');
  copy.write(format(saved));
  if (disk.exists(path)) {
    withFile(disk, path, (file) => {
      for (const place of isDurable ? [0, 1] : [0]) {
        file.write(copy, place * COPY_BYTES);
        if (isDurable) file.syncNow();
      }
    });
  } else replaceFile(disk, path, Buffer.concat([copy, copy]));
  if (!isDurable) return;
  saveRank(disk, `${folder}/gantry-rank`, saved);
  removeMarkerFiles(disk, folder);
}

function saveRank(disk: Disk, path: string, { exit, lack, lone }: Saved): void {
  const text = exit || lack || lone ? format({ exit, lack, lone }) : '';
  if (readText(disk, path) === text) return;
  const failure = findDiskError(() => replaceFile(disk, path, text));
  if (failure === undefined || !disk.exists(path)) return;
  // Leave no outdated facts. Emptying a file works even on a full disk.
  withFile(disk, path, (file) => {
    file.resize(0);
    file.syncNow();
  });
}

/** Undefined if the file is missing, or if both copies are damaged. */
function readSaved(disk: Disk, folder: string): Saved | undefined {
  const path = `${folder}/gantry-replica`;
  return readCopy(disk, path, 0) ?? readCopy(disk, path, 1);
}

function readCopy(disk: Disk, path: string, place: number): Saved | undefined {
  if (!disk.exists(path)) return undefined;
  const copy = Buffer.alloc(COPY_BYTES);
  withFile(disk, path, (file) => findDiskError(() => file.read(copy, place * COPY_BYTES)));
  const [, sum, json = ''] = /^(\d+) (\{.*\})/.exec(copy.toString()) ?? [];
  return Number(sum) === sumOf(json) ? (JSON.parse(json) as Saved) : undefined;
}

function format(saved: Saved): string {
  const json = JSON.stringify(saved);
  return `${sumOf(json)} ${json}\n`;
}

function sumOf(json: string): number {
  return crc32(Buffer.from(json), 0, Buffer.byteLength(json));
}
