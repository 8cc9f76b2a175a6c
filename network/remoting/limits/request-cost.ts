/**
 * Predicts which requests are costly. It uses the durations of earlier requests of the same connection
 * or kind. A pause of the process can make any request look costly. So a request is expected to be
 * costly only after three costly requests in a row.
 */

export const COSTLY_MS = 0.5;
/** Above this size, requests count as the same kind only if their sizes are within a factor of 2. */
const SMALL_BYTES_MAX = 8192;
const HEADER_START = 8;
/** Number of bytes of a JSON header that are searched for the request code. Clients write it first. */
const JSON_START_BYTES = 24;

export class Cost {
  readonly #times: [number, number, number] = [0, 0, 0];

  /** The shortest of the last three durations, or 0 if it is below `COSTLY_MS`. */
  get expectedMs(): number {
    const times = this.#times;
    const ms = Math.min(times[0], times[1], times[2]);
    return ms < COSTLY_MS ? 0 : ms;
  }

  note(ms: number): void {
    const times = this.#times;
    times[0] = times[1];
    times[1] = times[2];
    times[2] = ms;
  }
}

/** The cost of each request kind (`kindOf`) whose last request was costly. */
export class KindCosts {
  readonly #costs = new Map<number, Cost>();
  /** A kind known to have no entry in `#costs`. It saves lookups if many equal requests arrive. */
  #cheapKind = NO_KIND;

  note(kind: number, ms: number): void {
    if (ms < COSTLY_MS) {
      if (kind !== this.#cheapKind) this.#costs.delete(kind);
      this.#cheapKind = kind;
      return;
    }
    this.#cheapKind = NO_KIND;
    const cost = this.#costs.get(kind) ?? new Cost();
    cost.note(ms);
    this.#costs.set(kind, cost);
  }

  expectedMsOf(kind: number): number {
    return this.#costs.get(kind)?.expectedMs ?? 0;
  }
}

export const NO_KIND = -1;

export function kindOf(code: number, frameBytes: number): number {
  return 32 * code + (32 - Math.clz32(frameBytes / SMALL_BYTES_MAX));
}

/** The kind of the request whose frame begins with the bytes in `start`. */
export function kindIn(start: Buffer): number {
  if (start.length < HEADER_START + JSON_START_BYTES) return NO_KIND;
  return kindOf(codeIn(start), start.readInt32BE(0) + 4);
}

function codeIn(start: Buffer): number {
  const isJson = start[4] === 0;
  if (!isJson) return start.readInt16BE(HEADER_START);
  const text = start.toString('latin1', HEADER_START, HEADER_START + JSON_START_BYTES);
  return Number(/"code":\s*(\d+)/.exec(text)?.[1]);
}
