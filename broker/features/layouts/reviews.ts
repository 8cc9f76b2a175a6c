/** Decides when a master reviews the layout of each topic. A settled layout needs hardly any request. */
import { Failure } from '../../../protocol/mod.ts';
import { DiskError, SampledWarning, type Timer } from '../../../runtime/mod.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import type { KnownGroups } from '../../security/sharing/known-groups.ts';
import { Doubt } from './doubt.ts';
import { groupsOf } from './generations.ts';
import type { Placement } from './placement.ts';
import { Review, type ReviewParts } from './review.ts';

interface ReviewsParts extends ReviewParts, Pick<Kernel, 'internalErrors' | 'log'> {
  readonly members: Pick<KnownGroups, 'isForgotten' | 'names'>;
  readonly placements: ReadonlyMap<string, Placement>;
}

interface State {
  readonly review: Review;
  isRunning: boolean;
  endedMs: number;
  /** Whether the last round has waited for something. */
  isBlocked: boolean;
}

/** Requests gather for this long, so that a change on several groups becomes one generation. */
const GATHER_MS = 50;
const TICK_MS = 1000;
/** The pauses between rounds: during a change, without a layout, and while old generations are kept. */
const PAUSE_MS = { changing: TICK_MS, lacking: 30_000, keeping: 3_600_000 };
/** A broker that leads later than this after its start takes over in a failover, and holds no sends. */
const FRESH_MS = 10_000;
const AT_ONCE = 32;
/** So many places are kept free for topics whose sends wait. */
const URGENT_PLACES = 16;

export class Reviews {
  readonly #parts: ReviewsParts;
  readonly #warning: SampledWarning;
  readonly #states = new WeakMap<Placement, State>();
  readonly #urgent = new Set<Placement>();
  readonly #due = new Set<Placement>();
  readonly #openedMs: number;
  #running = 0;
  #tick: Timer | undefined;
  #gathering: Timer | undefined;

  constructor(parts: ReviewsParts) {
    this.#parts = parts;
    this.#openedMs = parts.clock.monotonicMs();
    this.#warning = new SampledWarning(parts, 'The keys of a topic cannot change their queues yet');
  }

  start(): void {
    const { clock, members, placements } = this.#parts;
    const isFresh = clock.monotonicMs() - this.#openedMs < FRESH_MS;
    const holdsSends = isFresh && members.names().length > 0;
    for (const placement of placements.values()) {
      const hasKeys = placement.queues > 0;
      // Values may have come to a group that has no keys in its old copy.
      const isDoubted = hasKeys || placement.topic.isCompacted;
      const doubt = new Doubt(clock, { holdsSends: holdsSends && hasKeys });
      placement.beginDoubt(isDoubted ? doubt : undefined);
    }
    this.#tick = clock.every(TICK_MS, () => this.#onTick());
    for (const placement of placements.values()) if (placement.isChanging) this.request(placement);
  }

  stop(): void {
    for (const timer of [this.#tick, this.#gathering]) timer?.cancel();
    this.#tick = this.#gathering = undefined;
    this.#urgent.clear();
    this.#due.clear();
  }

  request(placement: Placement): void {
    if (this.#tick === undefined) return;
    this.#urgent.add(placement);
    this.#gather();
  }

  #onTick(): void {
    const { clock, placements } = this.#parts;
    const nowMs = clock.monotonicMs();
    for (const placement of placements.values()) {
      placement.saveUnplaced();
      const state = this.#states.get(placement);
      const pauseMs = this.#findPauseMs(placement, state?.isBlocked === true);
      if (state?.isRunning === true || pauseMs === undefined) continue;
      if (nowMs - (state?.endedMs ?? -Infinity) >= pauseMs) this.#due.add(placement);
    }
    this.#gather();
  }

  #findPauseMs(placement: Placement, isBlocked: boolean) {
    const { members } = this.#parts;
    const { doubt, entry, isChanging, isMoving, mayLackLayout } = placement;
    const awaitsLayout = mayLackLayout || doubt?.holdsSends === true;
    const groups = groupsOf(entry);
    const hasLost = groups.some(({ brokerName }) => members.isForgotten(brokerName));
    if (awaitsLayout || hasLost || isMoving || (isChanging && isBlocked)) return PAUSE_MS.changing;
    if (groups.length === 0 || isChanging || isBlocked) return PAUSE_MS.lacking;
    return this.#findSettledPauseMs(placement);
  }

  /** A new master compares each layout once, and again when the groups that were missing are back. */
  #findSettledPauseMs({ doubt, entry }: Placement) {
    const { members, sharing } = this.#parts;
    if (doubt !== undefined && members.names().length > 0) {
      return sharing.mayLackChanges ? PAUSE_MS.keeping : PAUSE_MS.changing;
    }
    return entry.generations.length > 1 ? PAUSE_MS.keeping : undefined;
  }

  #gather(): void {
    if (this.#urgent.size + this.#due.size === 0) return;
    this.#gathering ??= this.#parts.clock.after(GATHER_MS, () => {
      this.#gathering = undefined;
      this.#begin(this.#urgent, AT_ONCE);
      this.#begin(this.#due, AT_ONCE - URGENT_PLACES);
    });
  }

  #begin(placements: ReadonlySet<Placement>, runningMax: number): void {
    for (const placement of placements) {
      if (this.#running >= runningMax) return;
      const state = this.#states.getOrInsertComputed(placement, () => ({
        review: new Review(this.#parts, placement),
        isRunning: false,
        endedMs: -Infinity,
        isBlocked: false,
      }));
      if (state.isRunning) continue;
      this.#urgent.delete(placement);
      this.#due.delete(placement);
      if (placement.topic.placement !== placement) continue;
      this.#parts.internalErrors.watch('the review of a layout', this.#run(placement, state));
    }
  }

  async #run(placement: Placement, state: State): Promise<void> {
    this.#running++;
    state.isRunning = true;
    const { doubt } = placement;
    const reachesAll = !this.#parts.sharing.mayLackChanges;
    try {
      const awaited = await state.review.run().catch(reasonOf);
      if (awaited !== undefined && state.isBlocked && placement.isChanging) {
        this.#warning.raise({ topic: placement.topic.name, awaited });
      }
      state.isBlocked = awaited !== undefined;
      doubt?.releaseSends();
      if (reachesAll && !state.isBlocked && placement.doubt === doubt) placement.doubt = undefined;
    } finally {
      this.#running--;
      state.isRunning = false;
      state.endedMs = this.#parts.clock.monotonicMs();
      this.#gather();
    }
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof Failure || error instanceof DiskError) return error.message;
  throw error;
}
