/**
 * Delivers the messages of one pull, together or in order. Both ways resolve when each message is
 * done, or is left because the queue is no longer held.
 */
import { sleep } from '../../runtime/mod.ts';
import type { MessageQueue, ReceivedMessage } from '../messages/message.ts';
import { type Hold, retried } from './handling.ts';
import { LEFT } from './inbox.ts';
import type { Member } from './member.ts';

/** Time between two deliveries of a message that could not be handed back. */
const REDELIVER_MS = 5000;

export interface Delivery {
  readonly queue: MessageQueue;
  readonly hold: Hold;
  /** The message is consumed or handed back. */
  readonly onDone: (message: ReceivedMessage) => void;
}

export function deliverTogether(
  member: Member,
  messages: readonly ReceivedMessage[],
  delivery: Delivery,
): Promise<void> {
  return member.handling.pool.run(messages, (message) => deliver(member, message, delivery));
}

export async function deliverInOrder(
  member: Member,
  messages: readonly ReceivedMessage[],
  { hold, onDone, queue }: Delivery,
): Promise<void> {
  const bury = (message: ReceivedMessage) => member.handBack('reject', message, queue);
  for (const message of messages) {
    if (!(await member.handling.attemptInPlace(message, hold, bury))) return;
    onDone(message);
  }
}

/** Returns no promise if the handler has succeeded without one. */
function deliver(
  member: Member,
  message: ReceivedMessage,
  delivery: Delivery,
): Promise<void> | undefined {
  const { signal } = delivery.hold;
  if (signal.aborted) return undefined;
  let result: void | Promise<void>;
  try {
    result = member.handling.call(message, signal);
  } catch (error) {
    return redeliver(member, message, delivery, error);
  }
  if (result === undefined) {
    delivery.onDone(message);
    return undefined;
  }
  return Promise.resolve(result).then(
    () => delivery.onDone(message),
    (error: unknown) => redeliver(member, message, delivery, error),
  );
}

/** Hands a failed message back. While that is not possible, the handler gets the message again. */
async function redeliver(
  member: Member,
  failed: ReceivedMessage,
  { hold: { signal }, onDone, queue }: Delivery,
  firstError: unknown,
): Promise<void> {
  const { handling, session } = member;
  let [message, error] = [failed, firstError];
  for (;;) {
    if (error === LEFT) return;
    handling.noteFailure(message, error);
    if (await member.handBack('nack', message, queue)) break;
    await sleep(session.runtime.clock, REDELIVER_MS, signal).catch(() => undefined);
    if (signal.aborted) return;
    message = retried(message);
    try {
      await handling.call(message, signal);
      break;
    } catch (nextError) {
      error = nextError;
    }
  }
  onDone(message);
}
