/**
 * Chooses how long to wait for the answer of a process. Waiting delays other work, so a silent process
 * gets little time. Its call goes on in the background, because the process may only be slow. A late
 * answer then shows how much time the process needs.
 */
import { BoundedMap } from '../../runtime/mod.ts';

/** No call of a poll lasts longer, even in the background. */
export const ANSWER_MS_MAX = 10_000;
export const USUAL_WAIT_MS = 2_000;
const SILENT_WAIT_MS = 500;
/** A process gets this multiple of the time that it has needed. */
const MARGIN = 2;
/** Each quick answer shortens the wait by this factor, because a busy process is not always slow. */
const DECAY = 0.95;
/** Maximum number of slow or silent processes that are tracked. The oldest entry is dropped first. */
const TRACKED_MAX = 1_000;

interface Pace {
  readonly waitMs: number;
  readonly isSilent: boolean;
}

export class AnswerTimeouts {
  readonly #paces = new BoundedMap<string, Pace>(TRACKED_MAX);

  /** How long a reconcile waits for a poll. */
  waitMsFor(address: string): number {
    const { waitMs = USUAL_WAIT_MS, isSilent = false } = this.#paces.get(address) ?? {};
    return isSilent ? SILENT_WAIT_MS : waitMs;
  }

  /** The timeout for other calls, if the process is known to need more than the usual time. */
  findLongerMs(address: string): number | undefined {
    const waitMs = this.waitMsFor(address);
    return waitMs > USUAL_WAIT_MS ? waitMs : undefined;
  }

  onAnswer(address: string, tookMs: number): void {
    const before = this.#paces.get(address)?.waitMs ?? 0;
    const waitMs = Math.min(Math.max(MARGIN * tookMs, DECAY * before), ANSWER_MS_MAX);
    if (waitMs > USUAL_WAIT_MS) this.#paces.set(address, { waitMs, isSilent: false });
    else this.#paces.delete(address);
  }

  onSilence(address: string): void {
    this.#paces.set(address, {
      waitMs: USUAL_WAIT_MS,
      ...this.#paces.get(address),
      isSilent: true,
    });
  }
}
