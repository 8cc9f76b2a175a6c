/**
 * The state of `lost-offsets.ts` that must survive restarts and failovers: two tables of the metadata
 * journal, saved in `consumerOffset.json`. They stay empty until the broker group loses the end of its
 * log or changes sites.
 *
 * All tenants share one limit on the number of positions (`positions.ts`). At the limit, no new
 * position is recorded. A consumer without a position is moved back to the point of the loss whenever
 * it reconnects. So one tenant can cause duplicates for another tenant, but no skipped messages.
 */
import type {
  ConsumerOffsetTable,
  LossEntry,
  PositionEntry,
} from '../../../protocol/bodies/mod.ts';
import { Changes } from '../files/changes.ts';

const LOSS_KEY = 'last';
const NO_LOSS: LossEntry = { generation: 0 };
const POSITIONS_MAX = 100_000;
const KEY_LENGTH_MAX = 768;

export class LossTables {
  readonly losses: SavedMap<LossEntry>;
  /** By `topic@queue@group@client`. */
  readonly positions: SavedMap<PositionEntry>;

  constructor(onChange: () => void) {
    this.losses = new SavedMap(onChange);
    this.positions = new SavedMap(onChange);
  }

  get last(): LossEntry {
    return this.losses.entryOf(LOSS_KEY) ?? NO_LOSS;
  }

  set last(entry: LossEntry) {
    const isEmpty = entry.generation === 0 && entry.watch === undefined;
    this.losses.setEntry(LOSS_KEY, isEmpty ? undefined : entry);
  }

  notePosition(key: string, position: PositionEntry): void {
    const { entries } = this.positions;
    const hasRoom = entries.size < POSITIONS_MAX && key.length <= KEY_LENGTH_MAX;
    if (hasRoom || entries.has(key)) this.positions.setEntry(key, position, !entries.has(key));
  }

  /** Forgets the positions that were noted when the log was longer than `logEnd`. */
  forgetPositions(logEnd = -1): void {
    for (const [key, { at }] of this.positions.entries) {
      if (at > logEnd) this.positions.setEntry(key, undefined);
    }
  }

  toBody(): Pick<ConsumerOffsetTable, 'loss' | 'positions'> {
    const { entries } = this.positions;
    const positions = entries.size === 0 ? undefined : entries;
    return { loss: this.losses.entryOf(LOSS_KEY), positions };
  }

  load({ loss, positions }: Pick<ConsumerOffsetTable, 'loss' | 'positions'>): void {
    if (loss !== undefined) this.losses.entries.set(LOSS_KEY, loss);
    for (const [key, position] of positions ?? []) this.positions.entries.set(key, position);
  }
}

export class SavedMap<V> {
  readonly changes = new Changes();
  readonly entries = new Map<string, V>();
  readonly #onChange: () => void;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  keys(): Iterable<string> {
    return this.entries.keys();
  }

  entryOf(key: string): V | undefined {
    return this.entries.get(key);
  }

  setEntry(key: string, value: V | undefined, isUrgent = true): void {
    if (value === undefined) this.entries.delete(key);
    else this.entries.set(key, value);
    this.changes.note(key, isUrgent);
    this.#onChange();
  }
}
