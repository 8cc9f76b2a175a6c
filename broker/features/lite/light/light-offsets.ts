/**
 * The offsets of the groups that pull light queues. A master writes them to the log. A slave cannot do
 * that, so a slave with a configured role keeps the commits until its master fetches them.
 *
 * An offset reset stays in the offset table of ordinary topics until the group has learned of it. So
 * the reset is saved and replicated like those offsets.
 */
import type { SlaveCommit } from '../../../../protocol/bodies/mod.ts';
import { halvesOf, isLightName } from '../../../../protocol/mod.ts';
import type { LightQueue } from '../../../../store/mod.ts';
import type { GroupQueue } from '../../../tables/offsets/group-queue.ts';
import type { LightJournal } from './light-journal.ts';
import type { LightParts } from './parts.ts';

const RESETS_MAX = 10_000;

export class LightOffsets {
  readonly #parts: LightParts;
  readonly #journal: LightJournal;

  constructor(parts: LightParts, journal: LightJournal) {
    this.#parts = parts;
    this.#journal = journal;
  }

  /** Whether `name` is a light queue. An ordinary topic from before `enableLmq` may have such a name. */
  isQueue(name: string): boolean {
    return isLightName(name) && this.#parts.topics.find(name) === undefined;
  }

  find(queue: LightQueue, group: string): number | undefined {
    return (
      this.#parts.findSlaveCommits()?.find(`${queue.name}@${group}`, 0) ??
      this.#journal.offsetOf(queue, group)
    );
  }

  placeOf(name: string, group: string): GroupQueue {
    const { lostOffsets, store } = this.#parts;
    const queue = lostOffsets.isWatching ? store.light.find(name) : undefined;
    return { topic: name, group, queueId: 0, lightCommit: queue && this.find(queue, group) };
  }

  requireWritable(): void {
    if (this.#parts.findSlaveCommits() === undefined) this.#journal.requireWritable();
  }

  /** Returns false, without a commit, if the consumer has not learned of a reset yet. */
  commit(name: string, group: string, offset: number): boolean {
    const { offsets, store } = this.#parts;
    if (offsets.findReset(name, group, 0) !== undefined) return false;
    const queue = store.light.find(name);
    if (queue === undefined || this.find(queue, group) === offset) return true;
    this.#journal.requireRoom(queue, group);
    this.#journal.commit(name, group, offset);
    this.#parts.findSlaveCommits()?.keep({
      key: `${name}@${group}`,
      queueId: 0,
      offset: Math.min(offset, queue.maxOffset),
      // If the master runs RocketMQ, its offsets are in the ordinary table.
      masterOffset: queue.offsetOf(group) ?? offsets.find(name, group, 0),
      lastStoreMs: queue.lastStoreMs,
    });
    return true;
  }

  /** Takes a slave's commit, unless this master has reset, lowered or deleted the offset meanwhile. */
  takeFromSlave({ key, lastStoreMs = 0, masterOffset, offset }: SlaveCommit): void {
    const { store } = this.#parts;
    const [name, group] = halvesOf(key);
    const queue = store.light.find(name);
    if (queue === undefined || offset < 0 || offset > queue.maxOffset) return;
    const present = this.#journal.offsetOf(queue, group);
    if (!mayFollow(present, masterOffset, offset) || !this.#journal.hasRoom(queue, group)) return;
    // Ignore the commit if the queue was deleted and created again. In that case, the message before
    // the committed offset is newer than the slave's newest message.
    if ((store.lightStoreTimeOf(queue, offset - 1) ?? 0) > lastStoreMs) return;
    this.commit(name, group, offset);
  }

  /** Resolves when the reset is safe. Above `RESETS_MAX`, the oldest pending reset is dropped. */
  noteReset(name: string, group: string, offset: number): Promise<void> {
    const { offsets, whenOffsetsSafe } = this.#parts;
    if ((offsets.pendingResets?.size ?? 0) >= RESETS_MAX) {
      const oldest = this.#resets().at(-RESETS_MAX);
      if (oldest !== undefined) this.takeReset(...halvesOf(oldest));
    }
    offsets.reset(name, group, 0, offset);
    return whenOffsetsSafe();
  }

  takeReset(name: string, group: string): number | undefined {
    const { offsets } = this.#parts;
    const reset = offsets.findReset(name, group, 0);
    if (reset !== undefined) offsets.setEntry(`${name}@${group}`, undefined);
    return reset;
  }

  forgetResets(isGone: (name: string, group: string) => boolean): void {
    for (const [name, group] of this.#resets().map(halvesOf)) {
      if (this.isQueue(name) && isGone(name, group)) this.takeReset(name, group);
    }
  }

  #resets(): string[] {
    return [...(this.#parts.offsets.pendingResets?.keys() ?? [])].filter(isLightName);
  }
}

function mayFollow(present: number | undefined, before: number | undefined, offset: number) {
  if (present === before) return true;
  return present !== undefined && present > (before ?? 0) && present < offset;
}
