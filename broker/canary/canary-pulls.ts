/**
 * Pulls and commits of groups that have a canary, or had one and have not caught up yet.
 *
 * The broker decides where a consumer reads. It sets back a consumer that would skip messages, and
 * moves forward a consumer that asks for consumed messages. This also replaces the checks of
 * `lost-offsets.ts`. The saved `VersionOffsets` of a topic tell the next master to do the same. So no
 * message is passed until they are safe, and only a master creates them. They are removed when the
 * group has consumed all that was stored at the end of the canary. All else is in memory, and its loss
 * only sets consumers back.
 */
import type { ConsumerVersion } from '../../protocol/bodies/mod.ts';
import { brokerRequests, Failure, responseCodes, type WireFields } from '../../protocol/mod.ts';
import type { ServerConnection } from '../../remoting/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import type { ConsumeQueue, DeliveryStore, LogStore } from '../../store/mod.ts';
import type { Consumers } from '../clients/consumers.ts';
import type { QueueLocks } from '../clients/queue-locks.ts';
import type { SubscriptionGroups } from '../clients/subscription-groups.ts';
import type { ConsumerOffsets, VersionOffsets } from '../offsets/consumer-offsets.ts';
import type { GroupQueue } from '../offsets/group-queue.ts';
import type { LostOffsets } from '../offsets/lost-offsets.ts';
import type { Topic } from '../topics/topic.ts';
import { type Assignment, assignmentAfterEnd, type Canaries } from './canaries.ts';
import { PulledQueue, type Reader } from './pulled-queue.ts';
import { VersionFilter } from './version-filter.ts';

/** As in `reader-checks.ts`. */
const STALE_COMMITS_MS = 30_000;
/** Pulls carry commits, and learn of the death of a canary only when they are repeated. */
const WAIT_MS_MAX = 1000;
const PAUSE_MS_MIN = 2;
const PAUSE_MS_MAX = 250;

export interface CanaryPullsParts {
  readonly clock: Clock;
  readonly config: { readonly brokerName: string };
  readonly role: { readonly isMaster: boolean };
  readonly store: DeliveryStore & LogStore;
  readonly groups: Pick<SubscriptionGroups, 'peek'>;
  readonly consumers: Pick<Consumers, 'find'>;
  readonly locks: Pick<QueueLocks, 'findOwner'>;
  readonly offsets: ConsumerOffsets;
  readonly lostOffsets: Pick<LostOffsets, 'findCommit'>;
  readonly canaries: Canaries;
  /** Resolves when the changes of offsets so far would outlive this master. */
  readonly whenSafe: () => Promise<void>;
  /** Port to `pulling/`: checks the waiting pulls of the queue again. */
  readonly wake: (queue: ConsumeQueue) => void;
}

/** The sender of a pull or a commit. */
export interface Sender {
  readonly connection: ServerConnection;
  readonly fields: WireFields;
}

export interface AskedPull extends Sender {
  readonly offset: number;
  /** Undefined if the pull carries no commit. */
  readonly commitOffset: number | undefined;
}

/** How one pull is served. */
export interface CanaryPull {
  readonly filter?: VersionFilter;
  /** The answer, if the pull must not read at its offset. */
  readonly move: Move | undefined;
  /** The pull begins after this time. */
  readonly pauseMs: number;
  /** How long it may wait for messages. */
  readonly waitMsMax: number;
  noteAnswer(code: number, nextOffset: number, messages: number): void;
}

interface Move {
  readonly to: number;
  readonly status: 'OFFSET_RESET' | 'NO_MATCHED_MESSAGE' | 'OFFSET_FOUND_NULL';
}

/** What is known of one group in one topic, as long as its `VersionOffsets` are the same object. */
interface Reading {
  readonly queues: Map<number, PulledQueue>;
  /** Set while the `VersionOffsets` or a first commit are not safe; a new object for each change. */
  unsafe?: object | undefined;
  /** After the end of the canary: the ends of the queues at that time. */
  ends?: readonly number[] | undefined;
}

export class CanaryPulls {
  readonly #parts: CanaryPullsParts;
  #readings = new WeakMap<VersionOffsets, Reading>();

  constructor(parts: CanaryPullsParts) {
    this.#parts = parts;
  }

  /** Undefined if the group's pulls are ordinary. When the value changes, so does their treatment. */
  findMode(group: string, topic: string): object | 'ending' | undefined {
    const { canaries, offsets } = this.#parts;
    return canaries.findRule(group) ?? (offsets.findVersions(topic, group) && 'ending');
  }

  /** For a group without a canary: whether its consumers may have passed messages that nobody has got. */
  isEnding(group: string, topic: Topic): boolean {
    return this.#findVersions(group, topic, undefined) !== undefined;
  }

  /** Called when this broker's role changes: the offsets that it gave out may now mean other messages. */
  forgetReaders(): void {
    this.#readings = new WeakMap();
  }

  /** The parts of a static topic's queue are on several brokers, so the stable version reads them all. */
  requireStable(group: string, topic: string, { connection, fields }: Sender): void {
    const { canaries } = this.#parts;
    const clientId = canaries.findClientId(group, connection, fields);
    if (canaries.versionOf(group, clientId) === 'stable') return;
    throw new Failure('NoPermission', `Cannot pull as a canary: ${topic} is a static topic`);
  }

  /**
   * Returns undefined for an ordinary pull, or a promise after which the pull must be repeated. Throws
   * a `Failure` for an unknown client.
   */
  begin(place: GroupQueue, topic: Topic, pull: AskedPull): CanaryPull | Promise<void> | undefined {
    const { canaries, consumers, offsets, role } = this.#parts;
    if (consumers.find(place.group)?.broadcasting.has(pull.connection) === true) return undefined;
    const clientId = canaries.findClientId(place.group, pull.connection, pull.fields);
    const assigned = canaries.assign(place.group, place.topic, clientId);
    const isUnknown = assigned && offsets.findVersions(place.topic, place.group) === undefined;
    if (isUnknown && !role.isMaster) return nothingAt(pull.offset);
    const stored = topic.stored.queue(place.queueId);
    const isNew = this.#commitFirst(place, pull.offset, stored.nextOffset);
    const versions = this.#findVersions(place.group, topic, assigned);
    if (versions === undefined) return undefined;
    const reading = this.#readingOf(versions);
    if (isNew) reading.unsafe = {};
    if (reading.unsafe !== undefined) return this.#makeSafe(reading);
    const queue =
      reading.queues.get(place.queueId) ?? new PulledQueue(this.#parts, place, stored, versions);
    reading.queues.set(place.queueId, queue);
    const name = clientId ?? nameOf(pull.connection);
    this.#commit(queue, name, pull.commitOffset);
    const reader = queue.beginPull(name, pull.connection, pull.offset);
    return this.#plan(queue, reader, assigned ?? assignmentAfterEnd(versions.messages), pull);
  }

  /** Returns false if the commit is an ordinary one. Throws a `Failure` if no consumer has sent it. */
  commit(place: GroupQueue, offset: number, { connection, fields }: Sender): boolean {
    const { canaries, offsets } = this.#parts;
    const { group, queueId, topic } = place;
    if (this.findMode(group, topic) === undefined) return false;
    const clientId = canaries.findClientId(group, connection, fields);
    const versions = offsets.findVersions(topic, group);
    // Nobody has passed a message yet. But a canary has only the offset that it once asked for.
    if (versions === undefined) return canaries.versionOf(group, clientId) === 'canary';
    const queue = this.#readingOf(versions).queues.get(queueId);
    const name = clientId ?? findPuller(queue, connection);
    if (name === undefined) {
      throw new Failure(
        'SubscriptionNotFound',
        `Cannot commit: group ${group} has a canary, or catches up after one, and only its consumers may commit. To move the group, reset its offsets`,
      );
    }
    if (queue !== undefined) this.#commit(queue, name, offset);
    return true;
  }

  /** In an ordered group, the other version may wait for this commit. */
  #commit(queue: PulledQueue, clientId: string, offset: number | undefined): void {
    const { clock, wake } = this.#parts;
    if (offset !== undefined && queue.commit(clientId, offset, clock.monotonicMs())) {
      wake(queue.stored);
    }
  }

  #findVersions(group: string, topic: Topic, assigned: Assignment | undefined) {
    const { offsets } = this.#parts;
    const known = offsets.findVersions(topic.name, group);
    if (assigned === undefined) {
      if (known === undefined || !this.#hasCaughtUp(group, topic, known)) return known;
      offsets.endVersions(topic.name, group);
      return undefined;
    }
    if (known?.messages === assigned.messages) {
      this.#readingOf(known).ends = undefined;
      return known;
    }
    const versions = offsets.beginVersions(topic.name, group, assigned.messages);
    this.#readingOf(versions).unsafe = {};
    return versions;
  }

  #hasCaughtUp(group: string, { config, name, stored }: Topic, versions: VersionOffsets): boolean {
    const reading = this.#readingOf(versions);
    const committed = this.#parts.offsets.queues(name, group);
    reading.ends ??= Array.from(
      { length: config.readQueueNums },
      (_, id) => stored.queue(id).maxOffset,
    );
    // Without a committed offset, nobody has pulled from the queue.
    return reading.ends.every((end, queueId) => (committed.get(queueId) ?? end) >= end);
  }

  #readingOf(versions: VersionOffsets): Reading {
    const reading = this.#readings.get(versions) ?? { queues: new Map() };
    this.#readings.set(versions, reading);
    return reading;
  }

  async #makeSafe(reading: Reading): Promise<void> {
    const { unsafe } = reading;
    await this.#parts.whenSafe();
    if (reading.unsafe === unsafe) reading.unsafe = undefined;
  }

  /**
   * A new group begins where its first consumer does, and no group may be beyond the end of a queue.
   * Returns true if it has set the committed offset.
   */
  #commitFirst(place: GroupQueue, offset: number, end: number): boolean {
    const { lostOffsets, offsets } = this.#parts;
    const committed = lostOffsets.findCommit(place);
    if (committed !== undefined && committed <= end) return false;
    const first = Math.max(0, Math.min(committed ?? offset, end));
    offsets.commit(place.topic, place.group, place.queueId, first);
    return true;
  }

  #plan(queue: PulledQueue, reader: Reader, assignment: Assignment, pull: AskedPull): CanaryPull {
    const { canaries, clock, store } = this.#parts;
    const { messages, versions } = assignment;
    const { place, positionOf } = queue;
    const owners = this.#lockOwners(place);
    const isOrdered =
      owners.stable !== undefined ||
      owners.canary !== undefined ||
      this.#parts.groups.peek(place.group)?.consumeMessageOrderly === true;
    const move =
      isOrdered && mustWait(queue, reader, assignment, owners)
        ? ({ to: pull.offset, status: 'OFFSET_FOUND_NULL' } as const)
        : this.#findMove(queue, reader, versions, pull);
    // The other version waits for this consumer's commit, which comes with its next pull.
    const isAwaited = isOrdered && versions.length === 1 && queue.holds(reader, assignment.own);
    const sinceMs = clock.monotonicMs() - reader.givenMs;
    const pauses = isAwaited || move?.status === 'OFFSET_FOUND_NULL';
    const isForCanary = canaries.expressionOf(messages);
    return {
      filter: new VersionFilter(store.properties, { isForCanary, isOrdered, positionOf, versions }),
      move,
      pauseMs: pauses ? Math.min(Math.max(PAUSE_MS_MIN, sinceMs / 2), PAUSE_MS_MAX) : 0,
      waitMsMax: pauses ? 0 : WAIT_MS_MAX,
      noteAnswer(code, nextOffset, count) {
        if (move !== undefined || code === responseCodes.PULL_OFFSET_MOVED) return;
        queue.give(reader, versions, nextOffset, count === 0);
        if (count > 0) reader.givenMs = clock.monotonicMs();
        canaries.noteDelivered(place.group, assignment, count);
      },
    };
  }

  #findMove(
    queue: PulledQueue,
    reader: Reader,
    versions: readonly ConsumerVersion[],
    { commitOffset, offset }: AskedPull,
  ): Move | undefined {
    const to = Math.min(...versions.map(queue.positionOf));
    if (offset < to) return { to, status: 'NO_MATCHED_MESSAGE' };
    if (!versions.some((version) => queue.hasGap(reader, version, offset))) return undefined;
    Object.assign(reader.given, { stable: 0, canary: 0 });
    // Only consumers whose pulls carry their commits are known to drop their messages.
    const untilMs = this.#parts.clock.monotonicMs() + STALE_COMMITS_MS;
    reader.stale = commitOffset === undefined ? { from: offset, untilMs } : undefined;
    return { to, status: 'OFFSET_RESET' };
  }

  #lockOwners({ group, queueId, topic }: GroupQueue): LockOwners {
    const { config, locks } = this.#parts;
    const queue = { brokerName: config.brokerName, queueId, topic };
    return {
      stable: locks.findOwner(group, queue, 'stable'),
      canary: locks.findOwner(group, queue, 'canary'),
    };
  }
}

type LockOwners = Readonly<Record<ConsumerVersion, string | undefined>>;

/**
 * Each version has its own lock on a queue. Messages change their version at the start and at the end
 * of a canary. The new consumer must then wait until the former consumer has finished what it holds.
 */
function mustWait(
  queue: PulledQueue,
  { clientId }: Reader,
  { own, versions }: Assignment,
  owners: LockOwners,
): boolean {
  if ((owners[own] ?? clientId) !== clientId) return true;
  return [...queue.readers].some(
    (other) =>
      other.clientId !== clientId &&
      !other.connection.closed &&
      (other.clientId === owners.stable || other.clientId === owners.canary) &&
      versions.some((version) => queue.holds(other, version)),
  );
}

/** A refusal would not work: a Java client asks the same slave until it gets a result. */
function nothingAt(offset: number): CanaryPull {
  const move = { to: offset, status: 'OFFSET_FOUND_NULL' } as const;
  return { move, pauseMs: PAUSE_MS_MAX, waitMsMax: 0, noteAnswer: () => undefined };
}

/** With `vipChannelEnabled`, a client commits at a port without pulls. Its host then identifies it. */
function findPuller(queue: PulledQueue | undefined, sender: ServerConnection): string | undefined {
  const isSecond = sender.listener.codes?.has(brokerRequests.PULL_MESSAGE.code) === false;
  const [first, ...others] = [...(queue?.readers ?? [])].filter(({ connection }) =>
    isSecond
      ? !connection.closed && connection.remote.host === sender.remote.host
      : connection === sender,
  );
  return others.length === 0 ? first?.clientId : undefined;
}

/** For a consumer without a heartbeat, after the end of a canary. */
function nameOf({ remote }: ServerConnection): string {
  return `${remote.host}:${remote.port}`;
}
