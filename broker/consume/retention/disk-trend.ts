/**
 * Keeps the samples of the last 15 minutes for `forecast.ts`: at most one in `PAUSE_MS`. Only a master
 * takes samples, because a replica that catches up writes much faster than the senders do.
 */
import type { Clock } from '../../../runtime/mod.ts';
import type { Outlook, QueueStore, RetentionStore } from '../../../store/mod.ts';
import { type Forecast, forecastOf, type Sample } from './forecast.ts';
import type { Situation } from './rule.ts';

const WINDOW_MS = 15 * 60_000;
const PAUSE_MS = 8000;

/** What a survey of the readers has found. */
export interface Survey extends Pick<Situation, 'earlyRemoval'> {
  /** The first log offset that somebody waits for: infinite if there is none, undefined if unknown. */
  readonly waitedFrom: number | undefined;
  /** Whether a hold keeps the oldest file. */
  readonly isHeld: boolean;
}

export class DiskTrend {
  readonly #clock: Clock;
  readonly #store: QueueStore & RetentionStore;
  readonly #role: { readonly isMaster: boolean };
  #samples: Sample[] = [];
  #outlook: Outlook | undefined;
  /** Whether the disk needs room and waits for a hold, which may or may not move on. */
  #isInDoubt = false;

  constructor(clock: Clock, store: QueueStore & RetentionStore, role: { isMaster: boolean }) {
    this.#clock = clock;
    this.#store = store;
    this.#role = role;
  }

  async note(survey: Survey): Promise<void> {
    const store = this.#store;
    if (!this.#role.isMaster) this.#samples = [];
    if (!this.#role.isMaster || this.#ageMs < PAUSE_MS || store.retention.isStopped) return;
    const outlook = await store.whenLoaded(() => store.retention.lookAhead());
    const sample = this.#sampleOf(survey, outlook);
    const earlier = this.#samples.filter(({ logEnd }) => logEnd <= sample.logEnd);
    // One sample from before the window stays, because surveys of many readers are rare.
    const first = earlier.findLastIndex(({ atMs }) => atMs <= sample.atMs - WINDOW_MS);
    this.#samples = [...earlier.slice(Math.max(0, first)), sample];
    this.#outlook = outlook;
    this.#isInDoubt = survey.isHeld && outlook.needsRoom;
  }

  /** Undefined while unknown. The disk is measured now, so that a larger volume counts at once. */
  findForecast(): Forecast | undefined {
    const store = this.#store;
    if (!this.#role.isMaster || this.#outlook === undefined || this.#ageMs > WINDOW_MS) {
      return undefined;
    }
    const { freeBytes, totalBytes } = store.disks.fullest;
    const roomBytes = freeBytes - (1 - store.refuseRatio) * totalBytes;
    const forecast = forecastOf(this.#samples, {
      ...this.#outlook,
      logStart: store.minOffset,
      logEnd: store.writtenEnd,
      roomBytes,
    });
    if (roomBytes < 0) return { bytesPerMs: 0, ...forecast, fullInMs: 0 };
    return this.#isInDoubt && !Number.isFinite(forecast?.fullInMs) ? undefined : forecast;
  }

  get #ageMs(): number {
    return this.#clock.monotonicMs() - (this.#samples.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY);
  }

  #sampleOf({ earlyRemoval, waitedFrom }: Survey, { stuckFrom, unexpiredFrom }: Outlook): Sample {
    const { compaction, disks, minOffset, writtenEnd: logEnd } = this.#store;
    const compactedBytes = compaction.facts().reduce((sum, { bytes }) => sum + bytes, 0);
    const usedBytes = disks.fullest.totalBytes - disks.fullest.freeBytes;
    const unread = waitedFrom === undefined ? undefined : Math.min(waitedFrom, logEnd);
    const keptFrom = { true: logEnd, whenRead: unread, false: 0, tenants: 0 };
    return {
      atMs: this.#clock.monotonicMs(),
      logEnd,
      waitedFrom: keptFrom[`${earlyRemoval}`],
      heldFrom: Math.min(logEnd, stuckFrom, earlyRemoval === true ? logEnd : unexpiredFrom),
      compactedBytes,
      otherBytes: usedBytes - (logEnd - minOffset) - compactedBytes,
    };
  }
}
