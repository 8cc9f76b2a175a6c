/**
 * The names in a simulated folder, twice: as processes see them and as a power cut leaves them. A
 * change of names is durable once its folder is synced; a power cut keeps only the first few of the
 * later changes.
 */
import type { Prng } from '../core/prng.ts';
import type { StoredFile, Survival } from './stored-file.ts';

export type StoredNode = StoredFile | StoredFolder;

/** An atomic change; a rename has two parts. */
interface Change {
  readonly parts: readonly {
    readonly folder: StoredFolder;
    readonly name: string;
    readonly node: StoredNode | undefined;
  }[];
  isDurable: boolean;
}

export class StoredFolder {
  #entries = new Map<string, StoredNode>();
  readonly #durable = new Map<string, StoredNode>();
  #changes: Change[] = [];

  find(name: string): StoredNode | undefined {
    return this.#entries.get(name);
  }

  /** A durable copy of what processes see. */
  copy(): StoredFolder {
    const copy = new StoredFolder();
    for (const [name, node] of this.#entries) copy.put(name, node.copy());
    copy.sync();
    return copy;
  }

  /** Sorted by name. */
  list(): [string, StoredNode][] {
    return [...this.#entries].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  put(name: string, node: StoredNode): void {
    this.#entries.set(name, node);
    this.#note({ parts: [{ folder: this, name, node }], isDurable: false });
  }

  remove(name: string): void {
    this.#entries.delete(name);
    this.#note({ parts: [{ folder: this, name, node: undefined }], isDurable: false });
  }

  /** Replaces the entry `newName` in `to`, if there is one. */
  rename(name: string, to: StoredFolder, newName: string): void {
    const node = this.#entries.get(name);
    if (node === undefined) return;
    this.#entries.delete(name);
    to.#entries.set(newName, node);
    const parts = [
      { folder: this, name, node: undefined },
      { folder: to, name: newName, node },
    ];
    const change = { parts, isDurable: false };
    this.#note(change);
    if (to !== this) to.#note(change);
  }

  #note(change: Change): void {
    this.#changes.push(change);
  }

  sync(): void {
    for (const change of this.#changes) makeDurable(change);
    this.#changes = [];
  }

  /** Makes one name durable. */
  settle(name: string, node: StoredNode | undefined): void {
    if (node === undefined) this.#durable.delete(name);
    else this.#durable.set(name, node);
  }

  /** Applies a power cut to this folder and everything in it. */
  crash(prng: Prng, survival: Survival): void {
    const count = this.#changes.length;
    const kept = survival === 'some' ? prng.below(count + 1) : survival === 'all' ? count : 0;
    for (const change of this.#changes.slice(0, kept)) makeDurable(change);
    this.#changes = [];
    this.#entries = new Map(this.#durable);
    for (const node of this.#durable.values()) node.crash(prng, survival);
  }

  /** Pages in use, here and below. */
  get pages(): number {
    let pages = 0;
    for (const node of this.#entries.values()) pages += node.pages;
    return pages;
  }
}

function makeDurable(change: Change): void {
  if (change.isDurable) return;
  change.isDurable = true;
  for (const { folder, name, node } of change.parts) folder.settle(name, node);
}
