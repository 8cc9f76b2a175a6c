/**
 * Converts the units of a batch queue to ordinary queue entries, which is the only format that
 * readers know.
 */
import type { UnitView } from './batch-unit.ts';
import { ENTRY_BYTES, EntryRun } from './queue-entries.ts';

const ENTRIES_MAX = 64;

export class BatchEntries {
  readonly #view = new DataView(new ArrayBuffer(ENTRIES_MAX * ENTRY_BYTES));
  readonly #messages = new Int32Array(ENTRIES_MAX);
  #run = new EntryRun();
  #max = 0;

  /** The next entries go to `run`, at most `entriesMax`. */
  begin(run: EntryRun, entriesMax: number): void {
    run.view = this.#view;
    run.position = 0;
    run.count = 0;
    run.messages = this.#messages;
    this.#run = run;
    this.#max = Math.min(entriesMax, ENTRIES_MAX);
  }

  get isFull(): boolean {
    return this.#run.count >= this.#max;
  }

  /** Adds the entry of the last `messages` messages of the unit. */
  put({ view, position }: UnitView, messages: number): void {
    this.#messages[this.#run.count] = messages;
    const at = this.#run.count++ * ENTRY_BYTES;
    for (let byte = 0; byte < ENTRY_BYTES; byte += 4) {
      this.#view.setInt32(at + byte, view.getInt32(position + byte));
    }
  }
}
