/**
 * Holds each proposal of the store against the groups' backlogs, and tells who blocks the oldest file.
 * `rule.ts` decides; this file collects its facts, in small steps that do not block on the disk.
 *
 * Every broker of a group does this, because a replica may need room itself or become the master.
 */

import { DiskError, endOfTurn, inParts, type Runtime } from '../../../runtime/mod.ts';
import {
  type OldestFile,
  type RemovalProposal,
  type RetentionStore,
  StoreError,
} from '../../../store/mod.ts';
import { type Consumers, topicsOfMembers } from '../../clients/consumers.ts';
import type { BrokerConfig } from '../../config.ts';
import type { FindArchive } from '../../storing/archive.ts';
import type { Losses } from '../../tables/offsets/losses.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import {
  type Backlog,
  type BacklogParts,
  type LogRange,
  listAwaitedTopics,
  listReaders,
  measureBacklog,
} from './backlogs.ts';
import { DiskTrend } from './disk-trend.ts';
import { LaggingGroups } from './lagging-groups.ts';
import { addUp, type LightBacklogParts, LightBacklogs } from './light-backlogs.ts';
import {
  findBlocker,
  findWaiting,
  judge,
  rangeAtRisk,
  type Situation,
  type Verdict,
} from './rule.ts';

const UNKNOWN = 'Cannot find out which messages are unread: no file is removed';
const READERS_A_STEP = 32;
/** While nothing is proposed, the pause between surveys: at least this long, and a multiple of their time. */
const PAUSE_MS = 20_000;
const PAUSE_FACTOR = 50;

export interface ReviewParts extends BacklogParts, Pick<LightBacklogParts, 'listLiteSubscribers'> {
  readonly runtime: Pick<Runtime, 'clock' | 'disk' | 'internalErrors' | 'log'>;
  readonly config: BrokerConfig;
  readonly findArchive: FindArchive;
  readonly store: BacklogParts['store'] & RetentionStore;
  readonly consumers: Consumers;
  readonly losses: Losses;
  readonly role: { readonly isMaster: boolean };
}

interface Request {
  readonly proposal: RemovalProposal;
  /** The log offset before which removals are decided already. */
  readonly findStart: () => number;
  readonly isLeading: boolean;
  readonly use: (verdict: Verdict) => void;
}

export class Review {
  readonly trend: DiskTrend;
  readonly #parts: ReviewParts;
  readonly #lagging: LaggingGroups;
  /** The groups that kept the oldest file at the last survey, while the disk needed the room. */
  #blocking: readonly Backlog[] = [];
  #next: (Request & { readonly minOffset: number }) | undefined;
  #isRunning = false;
  #dueMs = 0;

  constructor(parts: ReviewParts) {
    this.#parts = parts;
    this.trend = new DiskTrend(parts.runtime.clock, parts.store, parts.role);
    this.#lagging = new LaggingGroups(parts.runtime, `${parts.config.storePathRootDir}/config`);
  }

  /** Calls `use` with the verdict. A request that has to wait may be replaced by a later one. */
  request(request: Request): void {
    const { runtime, store } = this.#parts;
    const { expiredEnd, forcedEnd, urge } = request.proposal;
    const isEmpty = Math.max(expiredEnd, forcedEnd) <= store.minOffset;
    if (isEmpty) request.use(NOTHING);
    if (isEmpty && urge === undefined && runtime.clock.monotonicMs() < this.#dueMs) return;
    if (this.#next?.proposal.urge !== 'request') {
      const use = isEmpty ? () => undefined : request.use;
      this.#next = { ...request, use, minOffset: store.minOffset };
    }
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    const { clock, internalErrors, log } = this.#parts.runtime;
    this.#isRunning = true;
    for (let request = this.#next; request !== undefined; request = this.#next) {
      const startMs = clock.monotonicMs();
      this.#next = undefined;
      try {
        await this.#answer(request, request.minOffset);
      } catch (error) {
        const isExpected = error instanceof DiskError || error instanceof StoreError;
        if (isExpected) log.warn(UNKNOWN, { error });
        else internalErrors.contain('a survey of unread messages', error);
      }
      const endMs = clock.monotonicMs();
      this.#dueMs = endMs + Math.max(PAUSE_MS, PAUSE_FACTOR * (endMs - startMs));
    }
    this.#isRunning = false;
  }

  /** `minOffset` is where the log began at the proposal. A later removal may have made enough room. */
  async #answer(
    { findStart, isLeading, proposal, use }: Request,
    minOffset: number,
  ): Promise<void> {
    const { config, store, waiting } = this.#parts;
    const { retention } = store;
    const oldest = await store.whenLoaded(() => retention.findOldest());
    const range = oldest ? rangeAtRisk(proposal, oldest, findStart()) : NOTHING.range;
    waiting.sweep();
    if (isLeading && oldest !== undefined) await this.#askElsewhere(proposal, oldest.end);
    const backlogs = await this.#survey(range, oldest !== undefined);
    if (backlogs === undefined) return;
    this.#noteDeletions();
    this.#noteLagging(backlogs.filter(({ group }) => group !== undefined));
    if (oldest === undefined || store.minOffset !== minOffset) {
      retention.blocker = undefined;
      retention.release(undefined);
      use(NOTHING);
    } else {
      const situation: Situation = {
        proposal,
        oldest,
        backlogs,
        range,
        fileStarts: store.rawLog.fileStarts,
        earlyRemoval: this.#earlyRemoval,
        isAbandoned: (backlog) => this.#isAbandoned(backlog, oldest.end),
        isLeading,
        areNamesPublic: !config.authorizationEnabled,
      };
      this.#blocking =
        proposal.urge === 'disk' ? backlogs.filter(({ from }) => from < oldest.end) : [];
      retention.blocker = findBlocker(situation);
      retention.release(shouldRelease(situation) ? oldest : undefined);
      use(judge(situation));
    }
    await this.#noteTrend(backlogs, oldest);
  }

  get #earlyRemoval(): Situation['earlyRemoval'] {
    const { config, store } = this.#parts;
    return store.retention.isShared ? 'tenants' : config.cleanFileForciblyEnable;
  }

  /** Without an old file, the survey has left out the readers. */
  #noteTrend(backlogs: readonly Backlog[], oldest: OldestFile | undefined): Promise<void> {
    const waitedFrom =
      oldest &&
      backlogs
        .filter((backlog) => !this.#isAbandoned(backlog, oldest.end))
        .reduce((first, { from }) => Math.min(first, from), Number.POSITIVE_INFINITY);
    const isHeld = (oldest?.holds.length ?? 0) > 0;
    return this.trend.note({ waitedFrom, isHeld, earlyRemoval: this.#earlyRemoval });
  }

  /** If a removal is proposed or near, finds the other readers of the topics that it would touch. */
  async #askElsewhere(proposal: RemovalProposal, oldestEnd: number): Promise<void> {
    const parts = this.#parts;
    const end = Math.max(proposal.expiredEnd, proposal.forcedEnd);
    const isAtStake = end >= oldestEnd || proposal.urge === 'disk';
    if (!isAtStake || !parts.waiting.mayHaveDistant) return;
    const isTouched = (topic: Topic): boolean =>
      measureBacklog(parts, { topic, group: undefined }, NOTHING.range).from <
      Math.max(end, oldestEnd);
    const touched: Topic[] = [];
    for (const topics of inParts(listAwaitedTopics(parts), READERS_A_STEP)) {
      const found = await this.#step(topics, isTouched);
      if (found === undefined) return;
      touched.push(...topics.filter((_, index) => found[index]));
    }
    await parts.waiting.refresh(touched);
  }

  /**
   * Lists the backlogs that are not empty. Undefined if the store was closed meanwhile. While the log has
   * only one file, messages can be lost only in topics with their own retention.
   */
  async #survey(range: LogRange, hasOldFile: boolean): Promise<Backlog[] | undefined> {
    const parts = this.#parts;
    const { store } = parts;
    const backlogs: Backlog[] = [];
    for (const readers of inParts(listReaders(parts), READERS_A_STEP)) {
      const atRisk = readers.filter(
        ({ topic }) => hasOldFile || topic.stored.cleanup !== undefined,
      );
      if (atRisk.length === 0) continue;
      const found = await this.#step(atRisk, (reader) => measureBacklog(parts, reader, range));
      if (found === undefined) return undefined;
      backlogs.push(...found.filter(isWaiting));
    }
    const sums = new Map<string, Backlog>();
    const light = new LightBacklogs(parts);
    // An archive keeps the messages of light queues too.
    const isArchived = (parts.findArchive()?.usualHours ?? 0) > 0;
    for (const names of isArchived || !hasOldFile ? [] : light.list()) {
      const found = await this.#step(names, (name) => light.measure(name, range));
      if (found === undefined) return undefined;
      for (const backlog of found.flat()) addUp(sums, backlog);
    }
    return store.retention.isStopped
      ? undefined
      : [...backlogs, ...sums.values()].filter(isWaiting);
  }

  async #step<I, T>(items: readonly I[], measure: (item: I) => T): Promise<T[] | undefined> {
    const { runtime, store } = this.#parts;
    if (store.retention.isStopped) return undefined;
    const found = await store.whenLoaded(() => store.readEach(items, measure));
    await endOfTurn(runtime.clock);
    return found;
  }

  #noteDeletions(): void {
    const { groups, store } = this.#parts;
    this.#lagging.forgetBefore(store.minOffset);
    for (const { group, topic } of this.#blocking) {
      const isDeleted = group !== undefined && groups.peek(group) === undefined;
      if (isDeleted) this.#lagging.giveUp(topic, store.appendedEnd);
    }
    this.#blocking = [];
  }

  #isAbandoned(backlog: Backlog, fileEnd: number): boolean {
    const { group, hasOwnRetention, silent, topic } = backlog;
    const { cutoffMs } = this.#parts.store.retention;
    if (group !== undefined) return this.#lagging.isIdleSince(backlog, cutoffMs);
    if (hasOwnRetention === true || silent !== undefined) return false;
    return fileEnd <= this.#lagging.givenUpEndOf(topic);
  }

  /** Also counts the messages that have expired in a topic with its own retention time, or in the tier. */
  #noteLagging(backlogs: readonly Backlog[]): void {
    const { consumers, losses, role } = this.#parts;
    this.#lagging.update(backlogs, ({ group = '', topic }) => {
      const members = consumers.find(group);
      const subscribed = members && topicsOfMembers(members);
      // Only an ordinary topic can be told from the subscriptions.
      const isNamed = !topic.startsWith('%') && subscribed?.size !== 0;
      return subscribed !== undefined && (!isNamed || subscribed.has(topic));
    });
    for (const backlog of backlogs) {
      const { group = '', topic } = backlog;
      const count = this.#lagging.takeExpired(backlog);
      if (role.isMaster) losses.note({ group, topic, cause: 'expired', count });
    }
    this.#lagging.save();
  }
}

const NOTHING: Verdict = { expiredEnd: 0, forcedEnd: 0, losses: [], range: { start: 0, end: 0 } };

/** A group may need room for retries before it can finish the file, so the holds do not wait for it. */
function shouldRelease(situation: Situation): boolean {
  if (situation.proposal.urge !== 'disk') return false;
  return (findWaiting(situation)?.holder ?? 'group') === 'group';
}

function isWaiting({ expired, from }: Backlog): boolean {
  return Number.isFinite(from) || (expired?.size ?? 0) > 0;
}
