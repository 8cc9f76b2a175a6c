/** The one rejection of a send after which its message may be stored, and how a try comes to that. */
import { RemoteRefusal } from '../../network/remoting/mod.ts';
import type { MessageQueue, Placement } from './message.ts';

/** A try that may have stored its message. */
export interface Doubt extends UnconfirmedTry {
  /** Its `bornTimestamp`. Brokers know a repeat by it. */
  readonly bornMs: number;
}

interface UnconfirmedTry {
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
  /** Send the message again with this id and `queue`, by the same producer: it is stored once. */
  readonly messageId: string;
  /** The queue to which that try was sent. */
  readonly queue: MessageQueue;
  /** Set if the broker said where it has stored the message, which is not on disk or on a replica yet. */
  readonly placement: Placement | undefined;

  constructor(messageId: string, { cause, queue, placement }: UnconfirmedTry) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    super(`${reason}; the message may be stored in broker group "${queue.brokerName}"`, { cause });
    this.messageId = messageId;
    this.queue = queue;
    this.placement = placement;
  }
}

/** Runs a send that is never repeated. If it has left and gets no answer, its message may be stored. */
export async function sendOnce(
  messageId: string,
  queue: MessageQueue,
  send: (onSent: () => void) => Promise<unknown>,
): Promise<void> {
  const sending = { hasLeft: false };
  try {
    await send(() => void (sending.hasLeft = true));
  } catch (cause) {
    if (!sending.hasLeft || cause instanceof RemoteRefusal) throw cause;
    throw new UnconfirmedSend(messageId, { cause, queue });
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
