/**
 * Delivers the messages of one pull, either concurrently or in order. Both functions resolve when every
 * message is done, was given up because the member has lost the queue, or is retried in the background.
 */
import { sleep } from '../../runtime/mod.ts';
import type { MessageQueue, ReceivedMessage } from '../messages/message.ts';
import { failedWith } from './hand-back.ts';
import { type Hold, retried } from './handling.ts';
import { LEFT } from './inbox.ts';
import type { Member } from './member.ts';

/** Time between two local deliveries of a message that could not be sent back to the broker. */
const REDELIVER_MS = 5000;

export interface Delivery {
  readonly queue: MessageQueue;
  readonly hold: Hold;
  /** Called when the message is consumed, or was sent back to the broker. */
  readonly onDone: (message: ReceivedMessage) => void;
  /** False if the broker has the message back, although its handler still runs. */
  readonly isOpen: (message: ReceivedMessage) => boolean;
  /** Called each time an ordered message fails. */
  readonly onFailure: () => void;
  /** Called with the retries of a message that could not be sent back. */
  readonly onBackground: (retries: Promise<void>) => void;
}

/** Calls `onBegun` if all messages have begun or are paused, and some are unfinished. */
export function deliverTogether(
  member: Member,
  messages: readonly ReceivedMessage[],
  delivery: Delivery,
  onBegun: () => void,
): Promise<void> {
  const handle = (message: ReceivedMessage) => deliver(member, message, delivery);
  return member.handling.pool.run({ messages, signal: delivery.hold.signal, handle, onBegun });
}

export async function deliverInOrder(
  member: Member,
  messages: readonly ReceivedMessage[],
  { hold, onDone, onFailure, queue }: Delivery,
): Promise<void> {
  const bury = (message: ReceivedMessage, error: unknown) =>
    member.handBack('reject', message, queue, failedWith(error));
  for (const message of messages) {
    if (!(await member.handling.attemptInPlace(message, hold, { bury, onFailure }))) return;
    onDone(message);
  }
}

/** Returns no promise if the handler has succeeded synchronously. */
function deliver(
  member: Member,
  message: ReceivedMessage,
  delivery: Delivery,
): Promise<void> | undefined {
  const { rates } = member.handling;
  const startMs = rates.nowMs;
  let result: void | Promise<void>;
  try {
    result = member.handling.call(message, delivery.hold.signal);
  } catch (error) {
    return sendBack(member, message, delivery, error);
  }
  if (result === undefined) {
    rates.noteDone(message.topic, startMs);
    delivery.onDone(message);
    return undefined;
  }
  return Promise.resolve(result).then(
    () => {
      rates.noteDone(message.topic, startMs);
      return delivery.onDone(message);
    },
    (error: unknown) => sendBack(member, message, delivery, error),
  );
}

/** A handler that fails after its signal was aborted has only given up. The next member gets the message. */
async function sendBack(
  member: Member,
  message: ReceivedMessage,
  delivery: Delivery,
  error: unknown,
): Promise<void> {
  const { hold, isOpen, onBackground, onDone, queue } = delivery;
  if (error === LEFT || hold.signal.aborted) return;
  member.handling.noteFailure(message, error);
  if (!isOpen(message)) return;
  if (await member.handBack('nack', message, queue, failedWith(error))) onDone(message);
  else onBackground(retryHere(member, message, delivery));
}

/** Between two attempts, the message takes no place in the pool. */
async function retryHere(
  member: Member,
  failed: ReceivedMessage,
  { hold, isOpen, onDone, queue }: Delivery,
): Promise<void> {
  const { handling, session } = member;
  let error: unknown;
  const keepError = (cause: unknown): void => {
    error = cause;
  };
  for (let message = retried(failed); ; message = retried(message)) {
    await sleep(session.runtime.clock, REDELIVER_MS, hold.signal).catch(() => undefined);
    if (!isOpen(message)) return;
    const outcome = await handling.attempt(message, hold, keepError);
    if (outcome === 'left') return;
    if (outcome === 'done' || (await member.handBack('nack', message, queue, failedWith(error)))) {
      break;
    }
  }
  onDone(failed);
}
