/**
 * Keeps the offsets that consumers have committed at this slave, until the master has them. Copying an
 * older offset from the master does not overwrite such a commit. But the commit is dropped if the
 * master has reset, lowered or deleted its offset.
 *
 * Bound: there is one entry for each committed offset, and the table of consumer offsets has a limit.
 * On a slave, offsets in light queues are not in that table, so `KEYS_MAX` limits them.
 */

import type { GroupOffsets, SlaveCommit } from '../../../protocol/bodies/mod.ts';
import { Failure, halvesOf } from '../../../protocol/mod.ts';
import { type ConsumerOffsets, type OffsetWatcher } from '../../tables/offsets/consumer-offsets.ts';

/** With this many `topic@group` keys, the slave refuses further keys for light queues. */
const KEYS_MAX = 100_000;

export interface LightOffsets {
  isQueue(name: string): boolean;
  takeFromSlave(commit: SlaveCommit): void;
}

/** Offsets in [from, end) are older than a commit that this slave has already given to the master. */
interface Outdated {
  readonly from: number;
  readonly end: number;
}

export class SlaveCommits implements OffsetWatcher {
  readonly #offsets: ConsumerOffsets;
  readonly #light: Pick<LightOffsets, 'isQueue'> | undefined;
  readonly #onChange: () => void;
  readonly #commits = new Map<string, Map<number, SlaveCommit>>();
  readonly #outdated = new Map<string, Map<number, Outdated>>();
  #isRestoring = false;

  constructor(
    offsets: ConsumerOffsets,
    light: Pick<LightOffsets, 'isQueue'> | undefined,
    onChange: () => void,
  ) {
    this.#light = light;
    this.#offsets = offsets;
    this.#onChange = onChange;
  }

  get isEmpty(): boolean {
    return this.#commits.size === 0;
  }

  all(): SlaveCommit[] {
    return [...this.#commits.values()].flatMap((queues) => [...queues.values()]);
  }

  find(key: string, queueId: number): number | undefined {
    return this.#commits.get(key)?.get(queueId)?.offset;
  }

  keep(commit: SlaveCommit): void {
    if (this.#commits.size >= KEYS_MAX && !this.#commits.has(commit.key)) {
      const reason = `this slave holds ${KEYS_MAX} for its master, which is the limit`;
      throw new Failure('ServiceNotAvailable', `Cannot keep the offset: ${reason}`);
    }
    this.#put(commit);
  }

  onCommit(key: string, queueId: number, offset: number, former: number | undefined): void {
    if (this.#isRestoring) return;
    const known = this.#commits.get(key)?.get(queueId);
    this.#put({ key, queueId, offset, masterOffset: known ? known.masterOffset : former });
  }

  onCopied(key: string, entry: GroupOffsets | undefined): void {
    this.#noteCopy(key, entry);
    for (const commit of this.#commits.get(key)?.values() ?? []) {
      const isOutdated = this.#outdated.get(key)?.has(commit.queueId) === true;
      const masterOffset = isOutdated ? commit.masterOffset : entry?.committed.get(commit.queueId);
      const isReset = entry?.resets?.has(commit.queueId) === true;
      if (isReset || isOverruled(commit, masterOffset)) this.#remove(commit);
      else this.restore({ ...commit, masterOffset });
    }
  }

  /** Updates `#outdated` after a copy from the master. Removes queues whose offset is now current. */
  #noteCopy(key: string, entry: GroupOffsets | undefined): void {
    const queues = this.#outdated.get(key);
    for (const [queueId, { from, end }] of queues ?? []) {
      const copied = entry?.committed.get(queueId) ?? -1;
      if (entry !== undefined && from <= copied && copied < end) {
        queues?.set(queueId, { from: copied, end });
      } else queues?.delete(queueId);
    }
    if (queues?.size === 0) this.#outdated.delete(key);
  }

  /**
   * Call this when the master has written the `sent` commits to its journal. This slave will still read
   * older offsets from the journal before it reaches those commits. This method marks the older offsets
   * as outdated, so that the slave does not conclude that the master has lowered an offset.
   */
  awaitCopies(sent: readonly SlaveCommit[]): void {
    for (const { key, offset, queueId } of sent) {
      // Skip a commit that is already copied back from the master. Light queues are never copied back.
      const known = this.#commits.get(key)?.get(queueId);
      if (known === undefined || this.#light?.isQueue(halvesOf(key)[0])) continue;
      const queues = this.#outdated.get(key) ?? new Map<number, Outdated>();
      const from = queues.get(queueId)?.from ?? known.masterOffset ?? -1;
      this.#outdated.set(key, queues.set(queueId, { from, end: offset }));
    }
  }

  onDeleted(key: string): void {
    this.#outdated.delete(key);
    if (this.#commits.delete(key)) this.#onChange();
  }

  onReset(): void {}

  restore(commit: SlaveCommit): void {
    this.#put(commit);
    if (this.#light?.isQueue(halvesOf(commit.key)[0])) return;
    this.#isRestoring = true;
    this.#offsets.commit(...halvesOf(commit.key), commit.queueId, commit.offset);
    this.#isRestoring = false;
  }

  /** Drops the `sent` commits, which the master has accepted or refused. Later commits stay. */
  forget(sent: readonly SlaveCommit[]): void {
    for (const commit of sent) {
      const known = this.#commits.get(commit.key)?.get(commit.queueId);
      if (known?.offset === commit.offset) this.#remove(known);
    }
  }

  /** Lowers the commits after a truncation, because new messages will reuse the lost offsets. */
  limitTo(queueEnd: (topic: string, queueId: number) => number): void {
    for (const commit of this.all()) {
      const end = queueEnd(halvesOf(commit.key)[0], commit.queueId);
      if (commit.offset > end) this.restore({ ...commit, offset: end });
    }
  }

  #put(commit: SlaveCommit): void {
    const queues = this.#commits.get(commit.key) ?? new Map<number, SlaveCommit>();
    this.#commits.set(commit.key, queues.set(commit.queueId, commit));
    this.#onChange();
  }

  #remove({ key, queueId }: SlaveCommit): void {
    const queues = this.#commits.get(key);
    queues?.delete(queueId);
    if (queues?.size === 0) this.#commits.delete(key);
    this.#onChange();
  }
}

function isOverruled({ offset, masterOffset: before }: SlaveCommit, now: number | undefined) {
  if (now === before) return false;
  return now === undefined || now < (before ?? 0) || now >= offset;
}
