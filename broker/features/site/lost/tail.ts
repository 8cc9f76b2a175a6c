/** One lost tail: its log files, and the part before them that had left the disk. */
import type { TailSummary, TieredFile } from '../../../../protocol/bodies/mod.ts';
import { backOffMs, sleep } from '../../../../runtime/mod.ts';
import type { TailRange } from '../../../../store/mod.ts';
import type { TierCatalog } from '../../tier/catalog.ts';
import type { ReadHistory } from '../../tier/log-order.ts';
import type { SiteParts } from '../parts.ts';
import { EarlierPart, type LostPage } from './earlier-part.ts';
import { type EarlierSource, findInStore, findSaved, saveSource } from './earlier-source.ts';
import { TailSurvey } from './tail-survey.ts';

const COUNT_PAUSES = { firstMs: 500, maxMs: 60_000 };

export interface TierAccess {
  readonly catalog: Pick<TierCatalog, 'files' | 'find'>;
  readonly readHistory: ReadHistory;
}

export interface TailParts extends SiteParts, TierAccess {
  /** False once the tail is discarded or invalid, or the broker stops. */
  readonly isWanted: (tail: Tail) => boolean;
}

export class Tail {
  readonly range: TailRange;
  /** Undefined until `scan` has ended. */
  survey: TailSurvey | undefined;
  readonly #parts: TailParts;
  /** Where the logs begin to differ. Undefined once the tail has a copy. */
  #fork: number | undefined;
  /** The log offset at which the tail's log files begin. */
  readonly #logStart: number;
  #earlier: EarlierPart | undefined;

  /** Without `fork`, this is a tail that was saved before. */
  constructor(parts: TailParts, range: TailRange, fork?: number) {
    this.#parts = parts;
    this.range = range;
    this.#fork = fork;
    const { minOffset } = parts.store;
    const firstFile = fork === undefined ? this.#files.findFirstFile(range) : minOffset;
    this.#logStart = Math.max(range.from, firstFile);
  }

  get place(): 'copy' | 'log' {
    return this.#fork === undefined ? 'copy' : 'log';
  }

  get summary(): TailSummary | undefined {
    const ofLog = this.survey?.summary;
    return ofLog && (this.#earlier?.addTo(ofLog) ?? ofLog);
  }

  get isEmpty(): boolean {
    return this.survey?.isEmpty === true && this.#earlier === undefined;
  }

  get tieredFiles(): readonly TieredFile[] {
    return this.#earlier?.files ?? [];
  }

  get ownFolders(): string[] {
    return this.#earlier?.ownFolders ?? [];
  }

  /** The disk space that a copy needs. */
  get copyBytes(): number {
    return this.range.end - this.#logStart + (this.#earlier?.source.unsavedBytes ?? 0);
  }

  /** Tiered storage has no recalls, so a pass that wants only those skips it. */
  async read(offset: number, wantsRecalls: boolean): Promise<LostPage> {
    if (offset >= this.#logStart) return this.#files.read(this.range, this.place, offset);
    if (this.#earlier !== undefined && !wantsRecalls) return await this.#earlier.read(offset);
    return { records: [], damagedBytes: 0, next: this.#logStart };
  }

  /** Reads what is on the disk. The bucket is read in the background, so no outage delays the cut. */
  async scan(): Promise<void> {
    const { clock, internalErrors } = this.#parts.runtime;
    const survey = new TailSurvey();
    const { end, from } = this.range;
    for (let at = this.#logStart; at < end;) {
      await sleep(clock, 1);
      if (!this.#isWanted()) return;
      const page = this.#files.read(this.range, this.place, at);
      survey.add(page);
      at = page.next;
    }
    const source = from < this.#logStart ? await this.#findSource() : undefined;
    if (source === undefined) survey.noteDamage(this.#logStart - from);
    else {
      const { readHistory } = this.#parts;
      const findPrimaryCatalog = () => this.#findPrimaryCatalog();
      const parts = { from, end: this.#logStart, readHistory, findPrimaryCatalog };
      this.#earlier = new EarlierPart(source, parts);
      internalErrors.watch('count lost messages in tiered storage', this.#count(this.#earlier));
    }
    this.survey = survey;
  }

  /** Resolves with whether the copy is complete. Rejects with `DiskError`. */
  async save(): Promise<boolean> {
    const earlier = this.#earlier;
    const files = this.#files;
    const { range } = this;
    if (earlier !== undefined) await saveSource(files, range, earlier.source, this.#isWanted);
    if (!(await files.save(range, this.#logStart, this.#isWanted))) return false;
    if (earlier !== undefined) {
      const saved = findSaved(files, range);
      // Keep the log if the disk does not give back what it has just taken.
      if (saved === undefined) {
        files.discard(range);
        return false;
      }
      earlier.source = saved;
    }
    this.#fork = undefined;
    return true;
  }

  get #files() {
    return this.#parts.store.rawLog.lostFiles;
  }

  readonly #isWanted = (): boolean => this.#parts.isWanted(this);

  async #findSource(): Promise<EarlierSource | undefined> {
    const { catalog, store } = this.#parts;
    if (this.#fork === undefined) return findSaved(this.#files, this.range);
    return await findInStore(store, catalog.files, this.#fork, this.#isWanted);
  }

  #findPrimaryCatalog(): TierAccess['catalog'] | undefined {
    const { journal, replica, role, store } = this.#parts;
    const isReplaced = (replica.lastLogEpoch ?? -1) > this.range.epoch;
    const isCurrent = () => role.isMaster || (journal.isInstalled && !journal.needsSnapshot);
    return isReplaced && store.withoutEnding(isCurrent) ? this.#parts.catalog : undefined;
  }

  async #count(earlier: EarlierPart): Promise<void> {
    const { clock } = this.#parts.runtime;
    let repeats = 0;
    while (this.#isWanted() && !(await earlier.count(this.#isWanted))) {
      await sleep(clock, backOffMs(COUNT_PAUSES, repeats++));
    }
  }
}
