/**
 * The committed offsets of the light queues in one page. Each queue has a linked list of rows, one
 * for each group, at 16 bytes a row. Removed rows stay until the arrays are full.
 */
import { PAGE_SLOTS } from './name-index.ts';

/** Row 0 is not used, so that it can end a list. */
const NO_ROW = 0;
const ROWS_MIN = 64;

export class OffsetRows {
  /** The first row of each queue, indexed by slot. */
  firstRows: Int32Array = new Int32Array(PAGE_SLOTS);
  /** Indexed by row: the queue's next row, the group's index in `groups`, and the offset. */
  nextRows: Int32Array = new Int32Array(0);
  groupIndexes: Int32Array = new Int32Array(0);
  offsets: Float64Array = new Float64Array(0);
  usedRows = 1;
  #groups: string[] = [];
  #indexByGroup = new Map<string, number>();

  get groups(): readonly string[] {
    return this.#groups;
  }

  set groups(groups: readonly string[]) {
    this.#groups = [...groups];
    this.#indexByGroup = new Map(groups.map((group, index) => [group, index]));
  }

  mayHave(group: string): boolean {
    return this.#indexByGroup.has(group);
  }

  find(slot: number, group: string): number | undefined {
    const row = this.#findRow(slot, group);
    return row === NO_ROW ? undefined : this.offsets[row];
  }

  list(slot: number): [group: string, offset: number][] {
    const found: [string, number][] = [];
    for (let row = this.firstRows[slot] as number; row !== NO_ROW; row = this.#after(row)) {
      const group = this.#groups[this.groupIndexes[row] as number] as string;
      found.push([group, this.offsets[row] as number]);
    }
    return found;
  }

  set(slot: number, group: string, offset: number): void {
    const row = this.#findRow(slot, group);
    if (row !== NO_ROW) {
      this.offsets[row] = offset;
      return;
    }
    if (this.usedRows >= this.offsets.length) this.#compact();
    this.#add(slot, group, offset);
  }

  limit(slot: number, end: number): void {
    for (let row = this.firstRows[slot] as number; row !== NO_ROW; row = this.#after(row)) {
      this.offsets[row] = Math.min(end, this.offsets[row] as number);
    }
  }

  removeQueue(slot: number): void {
    this.firstRows[slot] = NO_ROW;
  }

  removeGroup(group: string): void {
    const index = this.#indexByGroup.get(group);
    for (let slot = 0; slot < PAGE_SLOTS; slot++) {
      let before = NO_ROW;
      for (let row = this.firstRows[slot] as number; row !== NO_ROW; row = this.#after(row)) {
        if (this.groupIndexes[row] !== index) before = row;
        else if (before === NO_ROW) this.firstRows[slot] = this.#after(row);
        else this.nextRows[before] = this.#after(row);
      }
    }
  }

  #findRow(slot: number, group: string): number {
    const index = this.#indexByGroup.get(group);
    let row = index === undefined ? NO_ROW : (this.firstRows[slot] as number);
    while (row !== NO_ROW && this.groupIndexes[row] !== index) row = this.#after(row);
    return row;
  }

  #after(row: number): number {
    return this.nextRows[row] as number;
  }

  #add(slot: number, group: string, offset: number): void {
    let index = this.#indexByGroup.get(group);
    if (index === undefined) {
      index = this.#groups.push(group) - 1;
      this.#indexByGroup.set(group, index);
    }
    const row = this.usedRows++;
    this.nextRows[row] = this.firstRows[slot] as number;
    this.groupIndexes[row] = index;
    this.offsets[row] = offset;
    this.firstRows[slot] = row;
  }

  #compact(): void {
    const { firstRows, groupIndexes, nextRows, offsets } = this;
    const groups = this.#groups;
    let liveRows = 0;
    for (const first of firstRows) {
      for (let row = first; row !== NO_ROW; row = this.#after(row)) liveRows++;
    }
    const rows = Math.max(ROWS_MIN, Math.ceil(1.5 * liveRows));
    this.nextRows = new Int32Array(rows);
    this.groupIndexes = new Int32Array(rows);
    this.offsets = new Float64Array(rows);
    this.usedRows = 1;
    this.groups = [];
    for (let slot = 0; slot < PAGE_SLOTS; slot++) {
      let row = firstRows[slot] as number;
      for (firstRows[slot] = NO_ROW; row !== NO_ROW; row = nextRows[row] as number) {
        this.#add(slot, groups[groupIndexes[row] as number] as string, offsets[row] as number);
      }
    }
  }
}
