/**
 * How current a standby is. A message is appended before it is acknowledged. So a log that has a record
 * from some time has all that was acknowledged before. The primary adds records while its standby asks,
 * and the standby reads their time from its own log. A dead link or a former master cannot move it.
 */
import { journalQueue } from '../journal/records.ts';
import type { Replication } from '../replication/replication.ts';
import { findDiskError } from '../replication/state/spare-file.ts';
import { findMessage } from '../storing/store-message.ts';

/** A record has about 130 bytes. */
const MARK_MS = { busy: 150, idle: 1000 };

export class RecoveryPoint {
  readonly #replication: Replication;
  #mark = { ms: Number.NEGATIVE_INFINITY, logEnd: 0 };

  constructor(replication: Replication) {
    this.#replication = replication;
  }

  /** At the primary. */
  mark(): void {
    const { core, journal, role, runtime, store } = this.#replication;
    const ms = runtime.clock.monotonicMs();
    const periodMs = store.appendedEnd === this.#mark.logEnd ? MARK_MS.idle : MARK_MS.busy;
    if (!role.isMaster || core.isHandingOver || ms - this.#mark.ms < periodMs) return;
    journal().appendEmpty();
    this.#mark = { ms, logEnd: store.appendedEnd };
  }

  /** The time of the newest confirmed record of the journal; undefined during the first copy. */
  findMs(): number | undefined {
    const { follower, journal, store } = this.#replication;
    if (follower.lacksTables || !journal().isOn) return undefined;
    let ms: number | undefined;
    findDiskError(() => {
      const queue = journalQueue(store);
      if (queue.maxOffset <= queue.minOffset) return;
      ms = findMessage(store, queue.logOffsetOf(queue.maxOffset - 1))?.storeTimestamp;
    });
    return ms;
  }
}
