/**
 * A popped message, which its broker hides from the group for the invisible time. Each change of that
 * time returns a new receipt handle, and the broker silently ignores the old handle. Requests about the
 * message therefore run one at a time.
 */
import {
  brokerRequests,
  Failure,
  formatPopHandle,
  type PopHandle,
  realTopicOf,
} from '../../protocol/mod.ts';
import { type Clock, Semaphore } from '../../runtime/mod.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import type { Member } from './member.ts';
import type { Popped } from './popped.ts';

const { ACK_MESSAGE, CHANGE_MESSAGE_INVISIBLETIME } = brokerRequests;

export class Receipt {
  readonly message: ReceivedMessage;
  readonly isEcho: boolean;
  /** Whether the consumer is done with the message. Its invisible time is then not extended. */
  isSettled = false;
  /** Whether the message has been passed to the application. */
  isGiven = false;
  readonly #member: Member;
  readonly #clock: Clock;
  readonly #turns = new Semaphore(1);
  #handle: PopHandle;
  #hiddenUntilMs: number;
  #extensions = 0;

  constructor(member: Member, { handle, isEcho = false, message }: Popped, invisibleMs: number) {
    this.message = message;
    this.isEcho = isEcho;
    this.#member = member;
    this.#clock = member.session.runtime.clock;
    this.#handle = handle;
    this.#hiddenUntilMs = this.#clock.monotonicMs() + invisibleMs;
  }

  /** The time until the broker may deliver the message again. */
  get leftMs(): number {
    return this.#hiddenUntilMs - this.#clock.monotonicMs();
  }

  get isExtending(): boolean {
    return this.#extensions > 0;
  }

  async ack(): Promise<void> {
    this.isSettled = true;
    await this.#turns.run(() => {
      const request = { header: this.#header(), what: `acknowledge ${this.message.messageId}` };
      return this.#member.askMaster(this.message, ACK_MESSAGE, request);
    });
  }

  /** Makes the broker redeliver after `delayMs`. If `suspend` is set, no retry is counted. */
  giveBack(delayMs: number, suspend: boolean): Promise<void> {
    this.isSettled = true;
    return this.#turns.run(() => this.#change(delayMs, suspend));
  }

  /** With `suspend`, no retry is counted if the new time ends. */
  async extend(invisibleMs: number, suspend = false): Promise<void> {
    this.#extensions++;
    try {
      await this.#turns.run(() => this.#change(invisibleMs, suspend));
    } finally {
      this.#extensions--;
    }
  }

  async #change(invisibleTime: number, suspend: boolean): Promise<void> {
    const { messageId } = this.message;
    if (this.leftMs <= 0) {
      const message = `Cannot change the invisible time of ${messageId}: it has ended`;
      throw new Failure('MessageNotFound', message);
    }
    const startMs = this.#clock.monotonicMs();
    const { header } = await this.#member.askMaster(this.message, CHANGE_MESSAGE_INVISIBLETIME, {
      header: {
        ...this.#header(),
        invisibleTime: Math.ceil(invisibleTime),
        suspend,
        asksStale: true,
      },
      what: `change the invisible time of ${messageId}`,
    });
    // For example, a reset of offsets has skipped the message.
    this.#hiddenUntilMs = header.isStale === true ? startMs : startMs + invisibleTime;
    this.#handle = {
      ...this.#handle,
      startOffset: this.#handle.offset,
      popMs: header.popTime,
      invisibleMs: header.invisibleTime,
      reviveQueueId: header.reviveQid,
    };
  }

  #header() {
    const { group } = this.#member;
    const { brokerName, offset, queueId, retry } = this.#handle;
    return {
      consumerGroup: group,
      topic: realTopicOf(this.message.topic, group, retry),
      queueId,
      offset,
      extraInfo: formatPopHandle(this.#handle),
      liteTopic: this.message.liteTopic,
      bname: brokerName,
    };
  }
}
