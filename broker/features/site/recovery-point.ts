/**
 * Finds the time up to which a standby has all acknowledged messages. A message is appended before it
 * is acknowledged. So a log with a record from time T has all messages that were acknowledged before T.
 * While a standby is polling, a busy primary adds time marks to the journal. The standby reads the
 * marks from its own log, so the time does not advance if the link is dead.
 *
 * An idle primary writes almost no marks. It asks its controllers to confirm that it is still the
 * master, and reports the time of the confirmation.
 *
 * All these times use the earlier of the two sites' clocks, so one wrong clock cannot make the result
 * too late. Store times are not used, because they stay too high after a fast clock is corrected.
 */
import type { SiteReport } from '../../../protocol/bodies/mod.ts';
import { findDiskError } from '../../replication/state/reserve-file.ts';
import { journalQueue } from '../../storing/journal/records.ts';
import { findMessage } from '../../storing/store-message.ts';
import type { SiteParts } from './parts.ts';

/** Time between marks (about 130 bytes each). A restarted standby needs the rare `idle` marks. */
const MARK_MS = { busy: 150, withoutControllers: 1000, idle: 600_000 };

export class RecoveryPoint {
  readonly #parts: SiteParts;
  readonly #seen = new WeakSet<SiteReport>();
  /** A lower bound for the difference: the other site's clock minus this broker's monotonic clock. */
  #otherClockMs = Number.POSITIVE_INFINITY;
  #mark = { ms: Number.NEGATIVE_INFINITY, logEnd: 0 };
  #electedMs = Number.NEGATIVE_INFINITY;
  /** The last report from an idle primary, if this standby had confirmed the primary's whole log. */
  #idle: SiteReport | undefined;

  constructor(parts: SiteParts) {
    this.#parts = parts;
  }

  /** Takes a report of the other site's elected broker. A report that was already seen is ignored. */
  note(peer: SiteReport): void {
    if (this.#seen.has(peer)) return;
    const { journal, runtime } = this.#parts;
    this.#seen.add(peer);
    this.#otherClockMs = peer.nowMs - runtime.clock.monotonicMs();
    journal.dateBy(this.#nowMs);
    if (peer.idleAtMs !== undefined && this.#hasLogOf(peer)) this.#idle = peer;
  }

  /** Notes that no other broker had been elected at the monotonic time `asOfMs`. */
  noteElected(asOfMs: number): void {
    this.#electedMs = asOfMs;
  }

  /** On the primary's master: appends a time mark to the journal if a mark is due. */
  mark(): void {
    const { journal, replica, role, runtime, store } = this.#parts;
    if (!role.isMaster || replica.isHandingOver) return;
    const ms = runtime.clock.monotonicMs();
    if (this.#isIdle) replica.askControllers();
    const hasControllers = ms - this.#electedMs < MARK_MS.withoutControllers;
    const idleMs = hasControllers ? MARK_MS.idle : MARK_MS.withoutControllers;
    if (ms - this.#mark.ms < (this.#isIdle ? idleMs : MARK_MS.busy)) return;
    journal.appendEmpty();
    this.#mark = { ms, logEnd: store.appendedEnd };
  }

  get idleAtMs(): number | undefined {
    const { role, runtime } = this.#parts;
    if (!role.isMaster || !this.#isIdle || this.#electedMs <= this.#mark.ms) return undefined;
    return Math.floor(this.#nowMs() - (runtime.clock.monotonicMs() - this.#electedMs));
  }

  /** On the standby: the time up to which its log is complete; undefined during the first copy. */
  findMs(): number | undefined {
    const { journal, replica, store } = this.#parts;
    if (replica.lacksTables || !journal.isOn) return undefined;
    let ms: number | undefined;
    findDiskError(() => {
      const queue = journalQueue(store);
      if (queue.maxOffset <= queue.minOffset) return;
      const idle = this.#idle;
      const offset = queue.logOffsetOf(queue.maxOffset - 1);
      const isLater = idle !== undefined && idle.logEnd > offset && this.#hasLogOf(idle);
      const found = isLater ? idle.idleAtMs : findMessage(store, offset)?.bornTimestamp;
      if (typeof found === 'number') ms = found;
    });
    return ms;
  }

  get #isIdle(): boolean {
    return this.#parts.store.appendedEnd === this.#mark.logEnd;
  }

  #hasLogOf({ logEnd, logEpoch }: SiteReport): boolean {
    const { replica, store } = this.#parts;
    return store.confirmOffset >= logEnd && replica.findLogEpoch(logEnd - 1) === logEpoch;
  }

  readonly #nowMs = (): number => {
    const { clock } = this.#parts.runtime;
    return Math.floor(Math.min(clock.wallMs(), clock.monotonicMs() + this.#otherClockMs));
  };
}
