/**
 * How current a standby is. A message is appended before it is acknowledged. So a log that has a record
 * from some time has all that was acknowledged before. A busy primary adds records to the journal while
 * its standby asks, and the standby reads their time from its own log. A dead link cannot advance that
 * time.
 *
 * An idle primary writes nothing. It asks its controllers to confirm that it is still the master, and
 * reports the time of the confirmation.
 *
 * All these times are by the earlier of the two sites' clocks, so one wrong clock promises nothing
 * false. They are not store times, which stay in the future after a clock was ahead.
 */
import type { SiteReport } from '../../protocol/bodies/mod.ts';
import { journalQueue } from '../journal/records.ts';
import type { Replication } from '../replication/replication.ts';
import { findDiskError } from '../replication/state/reserve-file.ts';
import { findMessage } from '../storing/store-message.ts';

/** A record has about 130 bytes. `idle` is for a standby that restarts and has only its log. */
const MARK_MS = { busy: 150, withoutControllers: 1000, idle: 600_000 };

export class RecoveryPoint {
  /** Port to the elections, which call `noteElected` with the result. */
  askControllers = (): void => undefined;
  readonly #replication: Replication;
  readonly #seen = new WeakSet<SiteReport>();
  /** The other site's clock is at least this far ahead of the monotonic clock here. */
  #otherClockMs = Number.POSITIVE_INFINITY;
  #mark = { ms: Number.NEGATIVE_INFINITY, logEnd: 0 };
  #electedMs = Number.NEGATIVE_INFINITY;
  /** The last report of an idle primary whose whole log was confirmed here. */
  #idle: SiteReport | undefined;

  constructor(replication: Replication) {
    this.#replication = replication;
  }

  /** Takes each report of the other site's elected broker, any number of times. */
  note(peer: SiteReport): void {
    if (this.#seen.has(peer)) return;
    const { journal, runtime } = this.#replication;
    this.#seen.add(peer);
    this.#otherClockMs = peer.nowMs - runtime.clock.monotonicMs();
    journal().dateBy(this.#nowMs);
    if (peer.idleAtMs !== undefined && this.#hasLogOf(peer)) this.#idle = peer;
  }

  /** At this monotonic time, the controllers had elected no other broker. */
  noteElected(asOfMs: number): void {
    this.#electedMs = asOfMs;
  }

  /** At the primary. */
  mark(): void {
    const { core, journal, role, runtime, store } = this.#replication;
    if (!role.isMaster || core.isHandingOver) return;
    const ms = runtime.clock.monotonicMs();
    if (this.#isIdle) this.askControllers();
    const hasControllers = ms - this.#electedMs < MARK_MS.withoutControllers;
    const idleMs = hasControllers ? MARK_MS.idle : MARK_MS.withoutControllers;
    if (ms - this.#mark.ms < (this.#isIdle ? idleMs : MARK_MS.busy)) return;
    journal().appendEmpty();
    this.#mark = { ms, logEnd: store.appendedEnd };
  }

  /** See `SiteReport`. */
  get idleAtMs(): number | undefined {
    const { role, runtime } = this.#replication;
    if (!role.isMaster || !this.#isIdle || this.#electedMs <= this.#mark.ms) return undefined;
    return Math.floor(this.#nowMs() - (runtime.clock.monotonicMs() - this.#electedMs));
  }

  /** At the standby; undefined during the first copy. */
  findMs(): number | undefined {
    const { follower, journal, store } = this.#replication;
    if (follower.lacksTables || !journal().isOn) return undefined;
    let ms: number | undefined;
    findDiskError(() => {
      const queue = journalQueue(store);
      if (queue.maxOffset <= queue.minOffset) return;
      const [idle, offset] = [this.#idle, queue.logOffsetOf(queue.maxOffset - 1)];
      const isLater = idle !== undefined && idle.logEnd > offset && this.#hasLogOf(idle);
      const found = isLater ? idle.idleAtMs : findMessage(store, offset)?.bornTimestamp;
      if (typeof found === 'number') ms = found;
    });
    return ms;
  }

  get #isIdle(): boolean {
    return this.#replication.store.appendedEnd === this.#mark.logEnd;
  }

  #hasLogOf({ logEnd, logEpoch }: SiteReport): boolean {
    const { epochs, store } = this.#replication;
    return store.confirmOffset >= logEnd && epochs.at(logEnd - 1)?.epoch === logEpoch;
  }

  readonly #nowMs = (): number => {
    const { clock } = this.#replication.runtime;
    return Math.floor(Math.min(clock.wallMs(), clock.monotonicMs() + this.#otherClockMs));
  };
}
