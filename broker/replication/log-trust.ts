/**
 * Knows whether this broker's log may have lost its tail. A process that is killed loses nothing that
 * it has written; a machine that stops does. `gantry-boot` has the boot id of the last start, or `lost`
 * from a start after such a stop until the broker has caught up with a master. For the same time it
 * has `tables` after a start with damaged metadata, and while a log is copied whose beginning has
 * expired, and `restored` after a start without this file, which a backup does not contain, or without
 * the last files of the log. A stop writes `synced` and the end of the log: the store may still need a
 * recovery, but has lost nothing, unless its log is shorter now.
 */
import type { LogState } from '../../protocol/mod.ts';
import { type Disk, readText } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import { saveMarker } from './markers/marker-file.ts';

const LOST = 'lost';
const TABLES = 'tables';
const RESTORED = 'restored';
const syncedUpTo = (end: number): string => `synced ${end}`;
const syncedEndOf = (saved: string): number => Number(/^synced (\d+)$/.exec(saved)?.[1] ?? 0);

export class LogTrust {
  readonly #disk: Disk;
  readonly #path: string;
  #state: LogState;
  #lacksTables: boolean;
  /** Such a log may lack even records that were synced. */
  readonly isRestored: boolean;

  constructor(disk: Disk, storeFolder: string, store: Pick<MessageStore, 'facts' | 'writtenEnd'>) {
    const { lacksLastFiles, wasCrash } = store.facts();
    this.#disk = disk;
    this.#path = `${storeFolder}/gantry-boot`;
    const saved = readText(disk, this.#path);
    const isKept =
      saved === syncedUpTo(store.writtenEnd) || (saved !== '' && saved === disk.bootId);
    this.#lacksTables = saved === TABLES;
    this.isRestored = saved === RESTORED || (wasCrash && saved === '') || lacksLastFiles;
    const hasShrunk = syncedEndOf(saved) > store.writtenEnd;
    const wasLost = saved === LOST || this.#lacksTables || this.isRestored;
    const isLost = wasLost || hasShrunk || (wasCrash && !isKept);
    this.#state = isLost ? 'mayLackTail' : 'restarted';
    this.#save(saved);
  }

  get state(): LogState {
    return this.#state;
  }

  get lacksTables(): boolean {
    return this.#lacksTables;
  }

  noteLostTables(): void {
    this.#lacksTables = true;
    this.noteLostTail();
  }

  noteLostTail(): void {
    this.#state = 'mayLackTail';
    this.#save('');
  }

  noteComplete(): void {
    const wasLost = this.#state === 'mayLackTail';
    this.#state = 'complete';
    this.#lacksTables = false;
    if (wasLost) this.#save(LOST);
  }

  noteDoubt(): void {
    if (this.#state === 'complete') this.#state = 'restarted';
  }

  /** The broker stops, and its log is on disk up to its end. */
  noteStop(end: number): void {
    if (this.#state !== 'mayLackTail') this.#write(syncedUpTo(end));
  }

  #save(saved: string): void {
    const loss = this.#lacksTables ? TABLES : this.isRestored ? RESTORED : LOST;
    const text = this.#state === 'mayLackTail' ? loss : this.#disk.bootId;
    if (text !== saved) this.#write(text);
  }

  /** If the disk is full, the next crash counts as a loss. */
  #write(text: string): void {
    saveMarker(this.#disk, this.#path, text);
  }
}
