/** The one rejection of a send after which its message may be stored, and how a try comes to that. */
import { RemoteRefusal } from '../../network/remoting/mod.ts';
import type { MessageQueue, Placement } from '../messages/message.ts';

/** A try that may have stored its message. */
export interface Doubt {
  readonly cause: unknown;
  readonly queue: MessageQueue;
  readonly placement?: Placement | undefined;
}

/**
 * A send has failed, but its message may be stored: consumers may get it, or not. The `cause` is the
 * error of the last try that may have stored it.
 */
export class UnconfirmedSend extends Error {
  override readonly name = 'UnconfirmedSend';
  /** An idempotent producer may send the message again with this id and `queue`: it is stored once. */
  readonly messageId: string;
  /** The queue to which that try was sent. */
  readonly queue: MessageQueue;
  /** Set if the broker said where it has stored the message, which is not on disk or on a replica yet. */
  readonly placement: Placement | undefined;

  constructor(messageId: string, { cause, queue, placement }: Doubt) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    super(`${reason}; the message may be stored in broker group "${queue.brokerName}"`, { cause });
    this.messageId = messageId;
    this.queue = queue;
    this.placement = placement;
  }
}

/** Whether a request that was sent and then failed with `error` may have stored its message. */
export function mayBeStored(error: unknown): boolean {
  if (!(error instanceof RemoteRefusal)) return true;
  return error.fate === 'unknown' && !isTooLarge(error);
}

/** A batch above `maxMessageSize` has no response code of its own, so the text is checked. */
export function isTooLarge({ remark }: RemoteRefusal): boolean {
  return /maxMessageSize|size exceeded/.test(remark);
}
