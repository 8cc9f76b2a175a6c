/**
 * Since when a store has been where it is. A store that starts at another address or path was moved or
 * copied, and a copy cannot be told from its original while the original is stopped. So a store is sure
 * only of what it has written to its folder in the bucket since it arrived. The place can only raise
 * doubt: it never proves that a folder belongs to the store.
 *
 * `config/gantry-USE-place` has a line each for the folder, the place, `movedUntilMs`, `sinceMs`, the
 * retention, and the time since which the store has had that retention.
 */
import { DiskError, type Runtime, readText, replaceFile } from '../../../runtime/mod.ts';
import type { QueueStore } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';

/** For how long another log may be silent, and still keeps the objects that it shares with this one. */
export const DISPUTE_MS = 7 * 86_400_000;

interface PlaceParts {
  readonly runtime: Pick<Runtime, 'clock' | 'disk'>;
  readonly config: BrokerConfig;
  readonly store: Pick<QueueStore, 'expiry'>;
}

export class StorePlace {
  /** The store time of the arrival. A store without a record of its place has just arrived. */
  readonly sinceMs: number = 0;
  #movedUntilMs = 0;
  #retention = { value: '', sinceMs: 0 };
  readonly #runtime: PlaceParts['runtime'];
  readonly #path: string;
  readonly #names: readonly string[];

  constructor({ config, runtime, store }: PlaceParts, use: 'backup' | 'tier', folder: string) {
    const place = `${addressOf(config)} ${config.storePathRootDir}`;
    this.#runtime = runtime;
    this.#path = `${config.storePathRootDir}/config/gantry-${use}-place`;
    this.#names = [folder, place];
    if (config[`${use}Endpoint`] === '') return;
    const [lastFolder, lastPlace, until, since, value = '', valueSince] = this.#read().split('\n');
    if (lastFolder === folder) this.#retention = { value, sinceMs: Number(valueSince ?? 0) };
    if (lastFolder === folder && lastPlace === place && since) {
      this.#movedUntilMs = Number(until);
      this.sinceMs = Number(since);
      return;
    }
    this.sinceMs = store.expiry.nextStoreMs();
    if (lastFolder === folder) this.noteMoved();
    else this.#save();
  }

  /** Until this time, the store gives way to another one that uses the folder. */
  get movedUntilMs(): number {
    return this.#movedUntilMs;
  }

  /** Returns since when the store has had this retention, also at former places. */
  noteRetention(value: string): number {
    if (value !== this.#retention.value) {
      this.#retention = { value, sinceMs: Math.floor(this.#runtime.clock.wallMs()) };
      this.#save();
    }
    return this.#retention.sinceMs;
  }

  /** Notes that the folder was used from somewhere else before. */
  noteMoved(): void {
    this.#movedUntilMs = Math.floor(this.#runtime.clock.wallMs()) + DISPUTE_MS;
    this.#save();
  }

  #read(): string {
    try {
      return readText(this.#runtime.disk, this.#path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      return '';
    }
  }

  #save(): void {
    const { sinceMs, value } = this.#retention;
    const lines = [...this.#names, this.#movedUntilMs, this.sinceMs, value, sinceMs];
    try {
      replaceFile(this.#runtime.disk, this.#path, `${lines.join('\n')}\n`);
    } catch (error) {
      // A broker must start on a full disk too. The next start tries again.
      if (!(error instanceof DiskError)) throw error;
    }
  }
}

export function addressOf({ brokerIP1, listenPort }: BrokerConfig): string {
  return `${brokerIP1}:${listenPort}`;
}
