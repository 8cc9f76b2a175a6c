/**
 * A run consumes popped messages one after another, and reports the result of each to the broker. It
 * has either one message, or all messages that an ordered pop took from one key, queue or lite topic.
 * It ends early if its messages may have become visible again, because another member may then have them.
 */

import { RemoteRefusal } from '../../network/remoting/mod.ts';
import { Failure, responseCodes } from '../../protocol/mod.ts';
import { NetworkError, sleep } from '../../runtime/mod.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import { unlessRefused } from '../session/unless-refused.ts';
import { failedWith } from './hand-back.ts';
import type { Hold, InPlace } from './handling.ts';
import type { Member } from './member.ts';
import type { Receipt } from './receipt.ts';
import { type Subscription, wants } from './subscription.ts';

/** The delays before the retries. They are the same as for messages that are sent back. */
const RETRY_SECONDS = [10, 30, 60, 120, 180, 240, 300, 360, 420, 480, 540, 600, 1200, 1800, 3600];
const LAST_RETRY_SECONDS = 7200;
/** Messages that a run did not consume become visible to the group again after this time. */
const LEFT_MS = 100;
/** Long enough for the connection to close, which ends the member's last pop. */
const LEFT_AFTER_CLOSE_MS = 2000;
const SETTLE_AGAIN_MS = 500;

const passing: ReadonlySet<number> = new Set([
  responseCodes.SYSTEM_BUSY,
  responseCodes.SERVICE_NOT_AVAILABLE,
]);

export interface PopRunParts {
  readonly member: Member;
  readonly subscription: Subscription;
  readonly isOrdered: boolean;
  readonly retryDelayMs: number | undefined;
  /** Called when `isFailing` has become true. */
  readonly onFailing: () => void;
  /** Whether the member closes, and the broker still holds a pop whose answer nobody would read. */
  readonly hasStrayPop: () => boolean;
}

export class PopRun implements Hold {
  readonly receipts: readonly Receipt[];
  readonly done: Promise<void>;
  /** Whether the current message is ordered and has failed. The run then mostly waits. */
  isFailing = false;
  readonly #parts: PopRunParts;
  readonly #end = new AbortController();

  /** `former` is an earlier run of the same key, queue or lite topic. This run starts after it. */
  constructor(parts: PopRunParts, receipts: readonly Receipt[], former: PopRun | undefined) {
    this.#parts = parts;
    this.receipts = receipts;
    former?.interrupt('The broker has delivered the messages again');
    this.done = this.#run(former?.done);
  }

  get signal(): AbortSignal {
    return this.#end.signal;
  }

  get isHeld(): boolean {
    return this.receipts.every(({ isSettled, leftMs }) => isSettled || leftMs > 0);
  }

  interrupt(reason: string): void {
    if (this.signal.aborted) return;
    this.#end.abort(new Error(reason));
    this.#parts.member.handling.giveUp(this.signal, this.#parts.isOrdered);
  }

  async #run(formerDone: Promise<void> | undefined): Promise<void> {
    await formerDone;
    for (const receipt of this.receipts) if (!(await this.#consume(receipt))) break;
    const left = this.receipts.filter(({ isSettled }) => !isSettled);
    const delayMs = this.#parts.hasStrayPop() ? LEFT_AFTER_CLOSE_MS : LEFT_MS;
    await Promise.all(left.map((receipt) => unlessRefused(receipt.giveBack(delayMs, true))));
  }

  /** Returns whether the run may continue with the next message. */
  async #consume(receipt: Receipt): Promise<boolean> {
    const { isOrdered, member, retryDelayMs, subscription } = this.#parts;
    const { handling } = member;
    const { message } = receipt;
    const ack = () => this.#settle('ack', receipt, () => receipt.ack());
    const bury = (failed: ReceivedMessage, error: unknown) =>
      member.handBack('reject', failed, failed, failedWith(error));
    if (receipt.isEcho || !wants(subscription, message.tags)) return ack();
    if (isOrdered) return (await this.#attemptInPlace(message, bury)) && ack();
    let cause: unknown;
    const outcome = await handling.attempt(message, this, (error) => {
      cause = error;
    });
    if (outcome === 'left') return false;
    if (outcome === 'done') return ack();
    if (message.reconsumeTimes >= handling.retriesMax && (await bury(message, cause))) return ack();
    const seconds = RETRY_SECONDS[message.reconsumeTimes] ?? LAST_RETRY_SECONDS;
    const delayMs = retryDelayMs ?? seconds * 1000;
    return this.#settle('nack', receipt, () => receipt.giveBack(delayMs, false));
  }

  async #attemptInPlace(message: ReceivedMessage, bury: InPlace['bury']): Promise<boolean> {
    const { member, onFailing } = this.#parts;
    const onFailure = (): void => {
      this.isFailing = true;
      onFailing();
    };
    const isDone = await member.handling.attemptInPlace(message, this, { bury, onFailure });
    this.isFailing = false;
    return isDone;
  }

  /** Sends an ack or nack. Retries until the invisible time ends: a new master accepts the handle. */
  async #settle(how: 'ack' | 'nack', receipt: Receipt, ask: () => Promise<void>): Promise<boolean> {
    const { member } = this.#parts;
    for (;;) {
      try {
        await member.settle(how, receipt.message, ask);
        return true;
      } catch (error) {
        member.report(error);
        if (this.signal.aborted || receipt.leftMs <= 0 || !mayPass(error)) return false;
      }
      const { clock } = member.session.runtime;
      await sleep(clock, SETTLE_AGAIN_MS, this.signal).catch(() => undefined);
    }
  }
}

function mayPass(error: unknown): boolean {
  if (error instanceof NetworkError) return true;
  return (error instanceof RemoteRefusal || error instanceof Failure) && passing.has(error.code);
}
