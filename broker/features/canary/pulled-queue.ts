/**
 * Tracks one queue for a group that pulls and has a canary: how far each version has consumed, and
 * which messages each consumer has received.
 *
 * Invariant: every message before the group's committed offset is consumed. So that offset is the lower
 * of the two versions' offsets. Losing any other state causes duplicates, but skips no message.
 *
 * A consumer skips the other version's messages, so its committed offset cannot be used directly. A
 * commit advances each version's offset, but never past an unconsumed message of that version which the
 * consumer has not received from this broker.
 */

import type { ServerConnection } from '../../../network/remoting/mod.ts';
import { CONSUMER_VERSIONS, type ConsumerVersion } from '../../../protocol/bodies/mod.ts';
import { BoundedMap } from '../../../runtime/mod.ts';
import type { ConsumeQueue } from '../../../store/mod.ts';
import type { ConsumerOffsets, VersionOffsets } from '../../tables/offsets/consumer-offsets.ts';
import type { GroupQueue } from '../../tables/offsets/group-queue.ts';

/** Readers kept per queue: the old and the new owner in both versions, plus some that have left. */
const READERS_MAX = 8;

/** What a client has received. Each pull replaces the object, so answers to older pulls are ignored. */
export interface Reader {
  readonly clientId: string;
  readonly connection: ServerConnection;
  /** For each version, the client has received all unconsumed messages below this offset. */
  readonly given: Record<ConsumerVersion, number>;
  givenMs: number;
  /** Set if the client was moved back from `from`. It may still send old commits until `untilMs`. */
  stale: { readonly from: number; readonly untilMs: number } | undefined;
}

export interface QueueParts {
  readonly offsets: Pick<ConsumerOffsets, 'commit' | 'commitVersion' | 'find' | 'findVersions'>;
  readonly store: { readonly writtenEnd: number };
}

export class PulledQueue {
  readonly place: GroupQueue;
  readonly stored: ConsumeQueue;
  readonly #parts: QueueParts;
  readonly #versions: VersionOffsets;
  /** The reader that has been silent longest comes first. */
  readonly #readers = new BoundedMap<string, Reader>(READERS_MAX);

  constructor(
    parts: QueueParts,
    place: GroupQueue,
    stored: ConsumeQueue,
    versions: VersionOffsets,
  ) {
    this.#parts = parts;
    this.place = place;
    this.stored = stored;
    this.#versions = versions;
  }

  get readers(): Iterable<Reader> {
    return this.#readers.values();
  }

  /** The offset of the version. All of the version's messages below it are consumed or expired. */
  readonly positionOf = (version: ConsumerVersion): number => {
    const { group, queueId, topic } = this.place;
    const committed = this.#parts.offsets.find(topic, group, queueId) ?? 0;
    return Math.max(committed, this.#versions[version].get(queueId) ?? 0, this.stored.servedFrom);
  };

  /** Records a pull. Assumes that the client has dropped the messages it had from `offset` on. */
  beginPull(clientId: string, connection: ServerConnection, offset: number): Reader {
    const former = this.#readers.get(clientId);
    const { stable = 0, canary = 0 } = former?.given ?? {};
    const given = { stable: Math.min(stable, offset), canary: Math.min(canary, offset) };
    const reader = { givenMs: 0, stale: undefined, ...former, clientId, connection, given };
    this.#readers.renew(clientId, reader);
    return reader;
  }

  /** Whether a pull from `offset` would skip messages of `version` that the reader has not received. */
  hasGap({ given }: Reader, version: ConsumerVersion, offset: number): boolean {
    return offset > Math.max(given[version], this.positionOf(version));
  }

  /** Whether the reader has received messages of `version` and has not committed them yet. */
  holds({ given }: Reader, version: ConsumerVersion): boolean {
    return given[version] > this.positionOf(version);
  }

  /** Returns true if a version has advanced. */
  commit(clientId: string, offset: number, nowMs: number): boolean {
    const reader = this.#readers.get(clientId);
    if (reader === undefined) return false;
    const { given, stale } = reader;
    if (stale !== undefined && offset <= stale.from && nowMs < stale.untilMs) return false;
    return this.#advance(CONSUMER_VERSIONS, (version) => Math.min(offset, given[version]));
  }

  /**
   * Records the answer to the reader's pull. If the answer is empty and the reader has committed all
   * earlier messages, the versions advance without a commit.
   */
  give(reader: Reader, versions: readonly ConsumerVersion[], end: number, isEmpty: boolean): void {
    const { group, topic } = this.place;
    const isCurrent = this.#parts.offsets.findVersions(topic, group) === this.#versions;
    if (!isCurrent || this.#readers.get(reader.clientId) !== reader) return;
    const idle = versions.filter((version) => isEmpty && !this.holds(reader, version));
    for (const version of versions) reader.given[version] = end;
    this.#advance(idle, () => end);
  }

  #advance(versions: readonly ConsumerVersion[], offsetOf: (version: ConsumerVersion) => number) {
    const { offsets, store } = this.#parts;
    const advanced = versions.filter((version) => offsetOf(version) > this.positionOf(version));
    for (const version of advanced) {
      offsets.commitVersion(this.place, version, offsetOf(version), store.writtenEnd);
    }
    const { group, queueId, topic } = this.place;
    offsets.commit(topic, group, queueId, Math.min(...CONSUMER_VERSIONS.map(this.positionOf)));
    return advanced.length > 0;
  }
}
