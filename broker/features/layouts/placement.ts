/**
 * The layout of one topic on this broker group: which sends it takes, and where its generations begin.
 *
 * Invariant: a key is stored in a generation only after each queue that it had before is closed for it.
 * A broker group closes a generation by taking a newer one, and says so when that is as safe as a message.
 * Otherwise the first and the third message of a key could be in the old queue, and the second in the new.
 */
import type {
  KeyLayout,
  LayoutEntry,
  LayoutNews,
  OrderWait,
  ValueLoss,
} from '../../../protocol/bodies/mod.ts';
import {
  countQueues,
  Failure,
  findKeyQueue,
  isDerivedTopic,
  isOpenToProducers,
  KEY_REFUSAL_FIELD,
  type KeyQueue,
  PERMISSION,
  queueIndexOfHash,
} from '../../../protocol/mod.ts';
import { BoundedMap, DiskError, sleep } from '../../../runtime/mod.ts';
import type { ConsumeQueue } from '../../../store/mod.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import type { KnownGroups } from '../../security/sharing/known-groups.ts';
import { QUEUE_CHOICE } from '../../tables/topics/attributes.ts';
import {
  AS_ASKED,
  type KeyPlacement,
  NO_HOLD,
  REFUSED,
  type ReadHold,
} from '../../tables/topics/key-placement.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import type { Doubt } from './doubt.ts';
import {
  findIndex,
  fitToEnds,
  groupsOf,
  isSameQueue,
  merge,
  mergeMissed,
  NO_ENTRY,
  propose,
  showGroups,
  versionAt,
  versionOf,
} from './generations.ts';
import { isLossOpen, owesValues } from './losses.ts';
import { Moves } from './moves.ts';
import type { Layouts } from './table.ts';
import { findMissedFrom, type Term, withTerm } from './terms.ts';

type WithPlacement<F> = F extends (...all: infer A) => infer R
  ? (placement: Placement, ...all: A) => R
  : never;
type PlacementHolds = {
  [Name in 'findHold' | 'findPullEnd' | 'listWaits']: WithPlacement<KeyPlacement[Name]>;
} & { wakePulls(placement: Placement): void };

export interface PlacementParts
  extends Pick<
    Kernel,
    | 'clock'
    | 'config'
    | 'deletedTopics'
    | 'internalErrors'
    | 'journal'
    | 'log'
    | 'metadata'
    | 'role'
    | 'schedule'
    | 'store'
  > {
  readonly layouts: Layouts;
  readonly members: Pick<KnownGroups, 'names'>;
  readonly holds: PlacementHolds;
  /** Called when a send or a new generation waits for the other broker groups. */
  readonly onAwaited: (placement: Placement) => void;
}

/** If more keys are refused, the oldest is forgotten. A refusal matters only for a moment. */
const REFUSED_MAX = 4096;
/** How long a send waits for the first layout, and how often it looks. */
const LAYOUT_WAIT = { totalMs: 1000, lookMs: 10 };
const HOUR_MS = 3_600_000;
/** A producer that has chosen a queue by itself counts for so long, unless its messages stay for ever. */
const UNPLACED_MS = 24 * HOUR_MS;

export function isKeyed({
  config,
  isCompacted,
  isLite,
  mapping,
  name,
  unsupported,
}: Topic): boolean {
  if (unsupported !== undefined || isDerivedTopic(name) || !isOpenToProducers(name)) return false;
  const isOrdered = config.order || config.attributes.get('message.type') === 'FIFO';
  return (isOrdered || isCompacted || isLite) && mapping === undefined;
}

export class Placement implements KeyPlacement {
  readonly topic: Topic;
  entry: LayoutEntry = NO_ENTRY;
  queues = 0;
  /** True while a copy without messages may be part of a layout that it does not know yet. */
  mayLackLayout: boolean;
  doubt: Doubt | undefined;
  /** Only for a compacted topic whose keys have had other queues. */
  moves: Moves | undefined;
  /** It grows whenever the log may have lost its end. */
  logChanges = 0;
  readonly #parts: PlacementParts;
  /** The queues of all groups, and the index of the first own one. */
  #total = 0;
  #first = 0;
  #isSettled = true;
  /** The newest version that each broker group has safely taken, as far as this master knows. */
  readonly #confirmed = new Map<string, number>();
  /** The keys whose last message was refused. */
  #refused: BoundedMap<number, true> | undefined;
  #hasUnplaced = false;
  #layingOut: Promise<void> | undefined;
  /** Only until this master takes a generation. Then it knows the layout, and notes no term. */
  #leading: { term?: Term; saving?: 'running' | 'done' | undefined } | undefined;

  constructor(parts: PlacementParts, topic: Topic) {
    this.#parts = parts;
    this.topic = topic;
    this.mayLackLayout = !topic.isSaved;
    this.follow();
  }

  /** Call it when the topic's entry has changed. */
  follow(): void {
    const { brokerName } = this.#parts.config;
    const former = this.entry;
    this.entry = this.#parts.layouts.entryOf(this.topic.name) ?? NO_ENTRY;
    const groups = groupsOf(this.entry);
    this.queues = groups.find((it) => it.brokerName === brokerName)?.queues ?? 0;
    this.#total = countQueues(groups);
    this.#first = findIndex(groups, { brokerName, queueId: 0 }) ?? 0;
    this.#isSettled = this.entry.settled >= versionOf(this.entry);
    const hasMoves = this.topic.isCompacted && this.hasChanged;
    this.moves = hasMoves ? new Moves(this.entry, brokerName) : undefined;
    if (this.entry.generations.length > 0) this.mayLackLayout = false;
    if (this.#isSettled) this.#confirmed.clear();
    if (former !== NO_ENTRY && versionOf(former) !== versionOf(this.entry)) {
      this.#parts.holds.wakePulls(this);
    }
  }

  findQueue(keyHash: number, isFollower: boolean): number {
    if (!this.#parts.role.isMaster) return AS_ASKED;
    if (this.#refused !== undefined && this.#staysRefused(keyHash, isFollower)) return REFUSED;
    if (this.#total === 0) return this.mayLackLayout ? REFUSED : AS_ASKED;
    const queueId = queueIndexOfHash(keyHash, this.#total) - this.#first;
    const isHere = queueId >= 0 && queueId < Math.min(this.queues, this.topic.queuesMax);
    if (!isHere || !this.#isOpen || this.#holdsInDoubt()) return REFUSED;
    return this.#isSettled || this.#findUnclosed(keyHash) === undefined ? queueId : REFUSED;
  }

  refusalOf(keyHash: number): Failure {
    const { config, onAwaited } = this.#parts;
    const { brokerName = config.brokerName } = findKeyQueue(groupsOf(this.entry), keyHash) ?? {};
    const isHere = brokerName === config.brokerName;
    if (isHere) onAwaited(this);
    (this.#refused ??= new BoundedMap(REFUSED_MAX)).renew(keyHash, true);
    const reason = isHere ? this.#whyWaiting(keyHash) : `its key belongs to ${brokerName}`;
    const fields = { [KEY_REFUSAL_FIELD]: 'true' };
    const message = `Cannot store the message in topic ${this.topic.name}: ${reason}`;
    return new Failure('NotLeaderForQueue', message, { fields });
  }

  get awaitsLayout(): boolean {
    return this.mayLackLayout || this.doubt?.holdsSends === true || this.#awaitsTerm;
  }

  whenLaidOut(): Promise<void> {
    if (this.doubt !== undefined) {
      this.doubt.noteWaitingSend();
      this.#noteTerm();
      this.#parts.onAwaited(this);
    }
    return (this.#layingOut ??= this.#awaitLayout().finally(() => (this.#layingOut = undefined)));
  }

  noteUnplaced(): void {
    this.#hasUnplaced = true;
  }

  findPullEnd(queue: ConsumeQueue, group: string, offset: number): number {
    if (this.entry.generations.length < 2) return Infinity;
    return this.#parts.holds.findPullEnd(this, queue, group, offset);
  }

  endsGeneration(queueId: number, offset: number, next: number): boolean {
    return versionAt(this.entry, queueId, offset) < versionAt(this.entry, queueId, next);
  }

  findHold(queue: ConsumeQueue, group: string, offset: number, reach: number): ReadHold {
    if (this.entry.generations.length < 2) return NO_HOLD;
    return this.#parts.holds.findHold(this, queue, group, offset, reach);
  }

  listWaits(group: string): OrderWait[] {
    return this.#parts.holds.listWaits(this, group);
  }

  /**
   * The queues that this group's settings offer to keys. A compacted topic that is only made read-only
   * keeps its keys. Otherwise, making it read-only group by group would copy all values to the last one.
   */
  get wish(): number {
    const { config, isCompacted } = this.topic;
    const isOffered = isCompacted ? this.#isGroupOpen : this.#isOpen;
    return isOffered ? config.writeQueueNums : 0;
  }

  get isChanging(): boolean {
    return !this.#isSettled || this.isMoving || (this.#total > 0 && this.wish !== this.queues);
  }

  /** Whether no broker group has yet answered that would know of a generation which the store lacks. */
  get mayBeOutdated(): boolean {
    return this.doubt?.isCompared === false;
  }

  get hasChanged(): boolean {
    return this.entry.generations.length > 1 || this.entry.keptFrom > 0;
  }

  /** Whether values of a compacted topic are on their way, on any broker group. */
  get isMoving(): boolean {
    return this.moves?.isMoving === true;
  }

  /** Whether this group must fetch values now. It waits until no former queue takes their keys. */
  get lacksValues(): boolean {
    const isFilled = this.entry.filled === versionOf(this.entry);
    return this.isMoving && this.#isSettled && this.queues > 0 && !isFilled;
  }

  get keptQueues(): number | undefined {
    const { isCompacted, queuesMax } = this.topic;
    if (!isCompacted || this.findRisk() !== undefined) return undefined;
    return this.isMoving ? queuesMax : this.queues;
  }

  get hasMessages(): boolean {
    const { store } = this.#parts;
    const { name } = this.topic;
    return (
      store.topicNames.has(name) && store.queuesOf(name).some((it) => it.nextOffset > it.start)
    );
  }

  describe(): KeyLayout {
    const { keptQueues, topic } = this;
    const { isCompacted } = topic;
    // The keys of a topic that is read-only on all groups have nowhere to go.
    const isChanging = this.isChanging && (isCompacted || topic.may(PERMISSION.write));
    const risk = this.findRisk();
    return { groups: groupsOf(this.entry), isChanging, isCompacted, keptQueues, risk };
  }

  /** Why other queues would do harm that no generation prevents. */
  findRisk(): string | undefined {
    if (!this.hasMessages) return undefined;
    if (this.#total === 0) {
      return 'it has no layout, because one of its broker groups is down, runs RocketMQ or an older Gantry, or because the name servers fix its queues';
    }
    if (this.topic.isCompacted) {
      if (!this.#hasUnplaced && this.entry.unplacedMs === undefined) return undefined;
      return 'it has had delayed or transactional messages, or messages whose key did not pick their queue, so a key could keep an old value in another queue';
    }
    const sinceMs = this.#parts.clock.wallMs() - (this.entry.unplacedMs ?? -Infinity);
    if (!this.#hasUnplaced && sinceMs > UNPLACED_MS) return undefined;
    return 'a producer has chosen its queues by itself within the last day, so the brokers do not know its keys';
  }

  /** Keeps in the table that sends without a key have come, so that the next master knows it too. */
  saveUnplaced(): void {
    if (!this.#hasUnplaced) return;
    this.#hasUnplaced = false;
    const unplacedMs = Math.floor(this.#parts.clock.wallMs());
    if (unplacedMs - (this.entry.unplacedMs ?? -Infinity) < HOUR_MS) return;
    this.#put({ ...this.entry, unplacedMs });
  }

  /** Opens the queues in the background. Await it before `take`. */
  async load(): Promise<void> {
    await this.#parts.store.whenLoaded(() => this.#readEnds());
  }

  /** Closes the present generation if `news` has a newer one. */
  take(news: LayoutNews): void {
    const { log, onAwaited } = this.#parts;
    const before = this.entry;
    const after = this.moves?.version ?? 0;
    this.#put(this.#merge(news));
    if (this.entry.moved !== before.moved && this.#hasLostCopies) {
      this.noteLoss({ after, brokerName: this.#parts.config.brokerName });
    }
    if (versionOf(this.entry) === versionOf(before)) return;
    this.doubt = this.#leading = undefined;
    if (groupsOf(before).length === 0 && this.#mayHaveStrays) this.noteUnplaced();
    this.saveUnplaced();
    onAwaited(this);
    const queues = showGroups(groupsOf(this.entry));
    if (before.generations.length === 0 || queues === showGroups(groupsOf(before))) return;
    const facts = { topic: this.topic.name, queues: queues || 'those of the route' };
    log.info('The keys of a topic go to other queues', facts);
  }

  /** Adds a generation with the same queues, whose move fetches the lost values again. */
  noteLoss(loss: ValueLoss): void {
    const { clock, log } = this.#parts;
    if (isLossOpen(this.entry, loss)) return;
    const facts = { topic: this.topic.name, brokerName: loss.brokerName };
    log.warn('A broker group has lost values of a compacted topic. They are fetched again', facts);
    this.take(propose(this.entry, groupsOf(this.entry), clock.wallMs(), loss));
  }

  /** Call it when this broker becomes the master. */
  beginDoubt(doubt: Doubt | undefined): void {
    this.doubt = doubt;
    this.#leading = {};
  }

  noteFilling(progress: Pick<LayoutEntry, 'filled' | 'filling' | 'lostMs'>): void {
    this.#put({ ...this.entry, ...progress });
  }

  /** Call it before the first send after the log may have lost its end. */
  fitToLog(): void {
    this.logChanges++;
    this.#confirmed.clear();
    if (this.entry.generations.length > 1) this.#put(fitToEnds(this.entry, this.#readEnds()));
  }

  /** Resolves with the present entry, when no crash or election can undo it. */
  async makeSafe(): Promise<LayoutEntry> {
    const { config, journal, metadata, role } = this.#parts;
    const { entry } = this;
    const { changes } = role;
    await Promise.all([metadata.saved(), journal.safe()]);
    if (role.changes !== changes) {
      throw new Failure('ServiceNotAvailable', 'The master has changed');
    }
    this.confirm(config.brokerName, versionOf(entry));
    return entry;
  }

  confirm(brokerName: string, version: number): void {
    if (this.#isSettled) return;
    this.#confirmed.set(brokerName, Math.max(version, this.#confirmed.get(brokerName) ?? 0));
  }

  hasConfirmed(brokerName: string): boolean {
    return (this.#confirmed.get(brokerName) ?? 0) >= versionOf(this.entry);
  }

  /** Whether a compacted topic that has just got a layout may have values outside their key's queue. */
  get #mayHaveStrays(): boolean {
    const { config, isCompacted, queuesMax } = this.topic;
    if (!isCompacted || !this.hasMessages) return false;
    const isAlone = this.#total === this.queues && this.queues === queuesMax;
    return !isAlone || (queuesMax > 1 && config.attributes.get(QUEUE_CHOICE) !== 'KEY');
  }

  get #isGroupOpen(): boolean {
    return (this.#parts.config.brokerPermission & PERMISSION.write) !== 0;
  }

  get #isOpen(): boolean {
    return this.#isGroupOpen && this.topic.may(PERMISSION.write);
  }

  get #hasLostCopies(): boolean {
    const { entry, topic } = this;
    return (entry.filled ?? 0) < (entry.moved ?? 0) && owesValues(this.#parts, topic.name, entry);
  }

  /** A value that is confirmed before its term is safe could count as part of an old copy. */
  get #awaitsTerm(): boolean {
    const isInDoubt = this.doubt !== undefined && this.queues > 0;
    return isInDoubt && this.topic.isCompacted && this.#leading?.saving !== 'done';
  }

  #merge(news: LayoutNews): LayoutEntry {
    const { entry } = this;
    const ends = this.#readEnds();
    const from = findMissedFrom(entry, news, this.#leading?.term, ends);
    const merged = from
      ? mergeMissed(entry, news, from, this.#parts.clock.wallMs())
      : merge(entry, news, ends);
    return versionOf(merged) === versionOf(entry) ? merged : { ...merged, terms: undefined };
  }

  async #awaitLayout(): Promise<void> {
    const { lookMs, totalMs } = LAYOUT_WAIT;
    for (let waitedMs = 0; this.awaitsLayout && waitedMs < totalMs; waitedMs += lookMs) {
      await sleep(this.#parts.clock, lookMs);
    }
  }

  /** Call it before a key is stored. */
  #holdsInDoubt(): boolean {
    const { doubt } = this;
    // A doubt can end too early, because a large cluster does not notice each group that is down.
    if (doubt !== undefined || this.topic.isCompacted) this.#noteTerm();
    if (doubt === undefined) return false;
    doubt.noteWaitingSend();
    return doubt.holdsSends || this.#awaitsTerm;
  }

  #noteTerm(): void {
    const leading = this.#leading;
    if (leading === undefined || this.queues === 0) return;
    const { clock, internalErrors, members } = this.#parts;
    if (leading.term === undefined) {
      leading.term = { atMs: Math.floor(clock.wallMs()), ends: this.#readEnds() };
      const isKept = this.topic.isCompacted || members.names().length > 0;
      if (isKept) this.#put(withTerm(this.entry, leading.term));
    }
    if (!this.#awaitsTerm || leading.saving !== undefined) return;
    leading.saving = 'running';
    const saving = this.makeSafe().then(
      () => void (leading.saving = 'done'),
      (error: unknown) => {
        if (!(error instanceof Failure || error instanceof DiskError)) throw error;
        // The next send tries again.
        leading.saving = undefined;
      },
    );
    internalErrors.watch('the save of a term', saving);
  }

  #staysRefused(keyHash: number, isFollower: boolean): boolean {
    if (isFollower) return this.#refused?.has(keyHash) === true;
    this.#refused?.delete(keyHash);
    if (this.#refused?.size === 0) this.#refused = undefined;
    return false;
  }

  /** A former queue of the key that may still take its messages. */
  #findUnclosed(keyHash: number): KeyQueue | undefined {
    const { generations, settled } = this.entry;
    const present = findKeyQueue(groupsOf(this.entry), keyHash);
    return generations
      .filter(({ version }) => version >= settled)
      .flatMap(({ groups }) => findKeyQueue(groups, keyHash) ?? [])
      .find((it) => !(present && isSameQueue(it, present)) && !this.hasConfirmed(it.brokerName));
  }

  #whyWaiting(keyHash: number): string {
    if (this.#total === 0) return 'its broker groups have not yet agreed where its keys go';
    if (!this.#isOpen) return 'this broker group is closed for writing, and still has the key';
    if (this.awaitsLayout) return 'this broker has just started, and checks where the keys go';
    const former = this.#findUnclosed(keyHash)?.brokerName;
    return former ? `${former} has not handed its key over yet` : 'its key is moving';
  }

  /** Includes removed queues, because they may come back with their messages. */
  #readEnds(): number[] {
    const { queuesMax, stored } = this.topic;
    const length = Math.max(queuesMax, this.entry.generations.at(-1)?.starts.length ?? 0);
    return Array.from({ length }, (_, queueId) => stored.queue(queueId).nextOffset);
  }

  #put(entry: LayoutEntry): void {
    const { layouts, role, schedule } = this.#parts;
    if (entry === this.entry || !role.isMaster || this.topic.placement !== this) return;
    layouts.setEntry(this.topic.name, entry);
    schedule();
  }
}
