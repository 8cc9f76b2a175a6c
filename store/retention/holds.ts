/**
 * Holds: the parts of a broker that need old messages, whatever their age. A held file is not removed,
 * even if the disk is full. The two exceptions are marked with `delaysExpiry` and `givesWay`.
 */

export interface RetentionHold {
  /** The name that people see for this hold, such as "delayed messages". */
  readonly name: string;
  /** The log offset of the oldest message that the hold needs; infinite if there is none. */
  readonly neededFrom: () => number;
  /** Whether the hold is only a longer retention time. Its files count as not expired. */
  readonly delaysExpiry?: boolean;
  /** Whether the hold only saves work, such as copying the log again. It ends if the disk fills up. */
  readonly givesWay?: boolean;
  /** Whether the hold ends once its messages have been delivered or written again. */
  readonly endsByItself?: boolean | undefined;
  /**
   * Whether a client can prolong the hold for ever. Expired files that only such a hold keeps count as
   * free space for tenants, because the hold may need room for a copy before it can end.
   */
  readonly isOpenEnded?: boolean | undefined;
  /**
   * Called in each pass while the disk fills up and only holds keep the log before `end`. The hold should
   * then move on, for instance by writing its messages again.
   */
  readonly release?: ((end: number) => void) | undefined;
  /** For forecasts: the offset that the hold would still need after `release`, if it can tell. */
  readonly stuckFrom?: () => number;
}

export class Holds {
  readonly #all: RetentionHold[] = [];

  add(hold: RetentionHold): void {
    this.#all.push(hold);
  }

  /** Any hold that needs a message before `end`. */
  findAny(end: number): RetentionHold | undefined {
    return this.#all.find((hold) => hold.neededFrom() < end);
  }

  /** The holds that keep the log before `end` even on a full disk. */
  listFirm(end: number): RetentionHold[] {
    return this.#all.filter((hold) => isFirm(hold) && hold.neededFrom() < end);
  }

  /** The log from this offset on stays even on a full disk. */
  findFirmStart(): number {
    return this.#findStart(isFirm);
  }

  /** The log from this offset on has a longer retention time, which has not ended. */
  findUnexpiredStart(): number {
    return this.#findStart((hold) => hold.delaysExpiry === true);
  }

  /** The log from this offset on does not count as free space, even if it has expired. */
  findBoundedStart(): number {
    return this.#findStart((hold) => hold.givesWay !== true && hold.isOpenEnded !== true);
  }

  /** The log from this offset on is known to stay, even after the holds were asked to move on. */
  findStuckStart(): number {
    return Math.min(...this.#all.map((hold) => hold.stuckFrom?.() ?? Number.POSITIVE_INFINITY));
  }

  #findStart(isChosen: (hold: RetentionHold) => boolean): number {
    return Math.min(...this.#all.filter(isChosen).map((hold) => hold.neededFrom()));
  }
}

function isFirm({ delaysExpiry, givesWay }: RetentionHold): boolean {
  return delaysExpiry !== true && givesWay !== true;
}
