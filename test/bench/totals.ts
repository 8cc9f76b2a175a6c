/** Checks that every request was answered, and that a side holds exactly what it accepted. */
import { setTimeout as sleep } from 'node:timers/promises';

/** Totals of one load: requests sent, answers received, messages that the broker accepted. */
export interface Totals {
  readonly sent: number;
  readonly answered: number;
  readonly accepted: number;
  /** Number of refusals by response code. */
  readonly refused?: Readonly<Record<string, number>>;
  /** Number of refused messages that may be stored nevertheless. */
  readonly uncertain?: number;
}

/** The message is stored, but the disk or a replica did not confirm it in time. */
const UNCONFIRMED_CODES = ['10', '11', '12'];
const STORED_MS_MAX = 20_000;

export class Ledger {
  readonly #loads: Totals[] = [];
  #stored: number;

  /** `stored` is NaN for a side that cannot count its messages. */
  constructor(stored: number) {
    this.#stored = stored;
  }

  add(load: Totals): void {
    this.#loads.push(load);
  }

  /**
   * One sentence for each mismatch since the last check. It waits for missing messages, because
   * queues are written a moment after the log.
   */
  async check(countStored: () => Promise<number>, waitMs = STORED_MS_MAX): Promise<string[]> {
    const loads = this.#loads.splice(0);
    const problems = loads
      .filter(({ sent, answered }) => sent !== answered)
      .map(({ sent, answered }) => `sent ${sent}, answered ${answered}`);
    if (Number.isNaN(this.#stored)) return problems;
    const least = loads.reduce((sum, { accepted }) => sum + accepted, this.#stored);
    const most = loads.reduce((sum, load) => sum + uncertainOf(load), least);
    const deadline = performance.now() + waitMs;
    let count = await countStored();
    for (; count < least && performance.now() < deadline; count = await countStored()) {
      await sleep(50);
    }
    this.#stored = count;
    if (count < least || count > most) problems.push(`accepted ${least} in all, stored ${count}`);
    return problems;
  }
}

const uncertainOf = ({ refused, uncertain = 0 }: Totals): number =>
  UNCONFIRMED_CODES.reduce((sum, code) => sum + (refused?.[code] ?? 0), uncertain);
