/** Notices when the disk of a master is so bad that another broker should take over. */
import type { MessageStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';

type WatchedStore = Pick<MessageStore, 'flushedEnd' | 'isWritable' | 'writtenEnd'>;
type Settings = Pick<BrokerConfig, 'flushDiskType' | 'syncFlushTimeout'>;

export class DiskWatch {
  readonly #config: Settings;
  readonly #store: WatchedStore;
  #flushedEnd = 0;
  #stalledMs = 0;

  constructor(config: Settings, store: WatchedStore) {
    this.#config = config;
    this.#store = store;
  }

  /** Whether senders wait for the disk, and no sync has ended for as long as they wait. */
  get isStalled(): boolean {
    return this.#stalledMs >= this.#config.syncFlushTimeout;
  }

  /** Calls are counted, so that a pause of the process is not taken for one of the disk. */
  findFault(intervalMs: number): 'full' | 'stalled' | undefined {
    const { flushedEnd, isWritable, writtenEnd } = this.#store;
    if (!isWritable) return 'full';
    if (this.#config.flushDiskType !== 'SYNC_FLUSH') return undefined;
    const isWaiting = flushedEnd < writtenEnd && flushedEnd === this.#flushedEnd;
    this.#flushedEnd = flushedEnd;
    this.#stalledMs = isWaiting ? this.#stalledMs + intervalMs : 0;
    return this.isStalled ? 'stalled' : undefined;
  }
}
