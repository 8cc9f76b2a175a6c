/** What is the same at both ends of a connection that carries the log. */
import { Failure } from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import { DiskError, NetworkError, type Runtime } from '../../runtime/mod.ts';
import { type ReplicaStore, type SearchStore, StoreError } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { MetadataJournal } from '../journal/journal.ts';
import type { LogKind } from './log-kinds.ts';

export const PULSE_MS = 1000;

export interface LinkParts {
  readonly logKind: LogKind;
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: SearchStore & ReplicaStore;
  /** A function, because the journal needs the intake, which is created after replication. */
  readonly journal: () => MetadataJournal;
  /** Port to the server: requests the end-of-turn work, which answers senders. */
  readonly schedule: () => void;
}

/** An idle connection gets a heartbeat, and a silent connection is ended. */
export class Pulse {
  lastReadMs: number;
  lastWriteMs: number;
  /** Bytes of the log in the last second. */
  bytesInSecond = 0;
  readonly #parts: LinkParts;
  #offsetAtTick: number;

  /** `logOffset` is how far the copy has come; -1 while that is unknown. */
  constructor(parts: LinkParts, logOffset: number) {
    this.#parts = parts;
    this.#offsetAtTick = logOffset;
    this.lastReadMs = this.lastWriteMs = parts.runtime.clock.monotonicMs();
  }

  get silentMs(): number {
    return this.#parts.runtime.clock.monotonicMs() - this.lastReadMs;
  }

  get idleMs(): number {
    return this.#parts.runtime.clock.monotonicMs() - this.lastWriteMs;
  }

  /** Call it every `PULSE_MS`. Returns what is due. */
  tick(logOffset: number): 'end' | 'heartbeat' | undefined {
    this.bytesInSecond = this.#offsetAtTick < 0 ? 0 : logOffset - this.#offsetAtTick;
    this.#offsetAtTick = logOffset;
    if (this.silentMs > this.#parts.config.haHousekeepingInterval) return 'end';
    return this.idleMs >= this.#parts.config.haSendHeartbeatInterval ? 'heartbeat' : undefined;
  }
}

/** An error from a peer or a disk ends only one attempt to copy. Other errors are thrown again. */
export function reasonOf(error: unknown): string {
  const expected = [DiskError, Failure, NetworkError, RemoteRefusal, StoreError];
  if (expected.some((kind) => error instanceof kind)) return (error as Error).message;
  throw error;
}
