/** The calls that every kind of consumer offers to the application. */
import {
  AUTO_CREATE_TOPIC,
  brokerRequests,
  Failure,
  formatProperty,
  PROPERTY,
  replyTopic,
} from '../../protocol/mod.ts';
import type { OutgoingMessage, OutgoingReply, ReceivedMessage } from '../messages/message.ts';
import { encodeMessage } from '../messages/message-encoding.ts';
import { sendOnce } from '../messages/unconfirmed-send.ts';
import type { Inbox, LoopOptions } from './inbox.ts';
import type { Member } from './member.ts';

/** The base of all consumers. Each is an async iterable: `for await (const message of consumer)`. */
export abstract class BaseConsumer implements AsyncDisposable, AsyncIterable<ReceivedMessage> {
  readonly #member: Member;
  #closing: Promise<void> | undefined;

  protected constructor(member: Member) {
    this.#member = member;
  }

  /** The id by which brokers and tools know this client. */
  get clientId(): string {
    return this.#member.session.clientId;
  }

  /** The topics that are paused now. */
  get paused(): string[] {
    return this.#member.handling.pauses.topics;
  }

  /**
   * Iterates over the messages, for a consumer without `onMessage`. A message is done when the loop
   * asks for the next one. If you leave the loop, its current message is not done. The loop ends when
   * the consumer is closed.
   */
  messages(options: LoopOptions = {}): AsyncGenerator<ReceivedMessage, void> {
    return this.#requireInbox().messages(options);
  }

  /** Marks a message from a `for await` loop as done. Call it before `break`. */
  ack(message: ReceivedMessage): void {
    this.#requireInbox().finish(message);
  }

  /** Marks a message from a `for await` loop as failed, as if `onMessage` had thrown `error`. */
  retry(message: ReceivedMessage, error?: unknown): void {
    const reason =
      error instanceof Error ? error : new Error('The loop wants a retry', { cause: error });
    this.#requireInbox().finish(message, reason);
  }

  /**
   * Answers a message that was sent with `request`. Rejects with a `RemoteRefusal` if its sender is no
   * longer connected, and with `UnconfirmedSend` if the broker's answer is lost.
   */
  reply(request: ReceivedMessage, reply: OutgoingReply): Promise<void> {
    return sendReply(this.#member, request, reply);
  }

  /**
   * Pauses these subscribed topics, or all. After this call no handler begins and no loop is woken,
   * until `resume`. The member stays in its group, and keeps its queues, locks and messages.
   */
  pause(topics?: readonly string[]): void {
    this.#member.handling.pauses.pause(topics);
  }

  /** Ends the pause of these subscribed topics, or of all. */
  resume(topics?: readonly string[]): void {
    this.#member.handling.pauses.resume(topics);
  }

  /**
   * Stops taking messages, waits up to `graceMs` for running handlers, saves the progress and leaves the
   * group. Unfinished messages go to another member, and no retry is counted.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncIterator](): AsyncGenerator<ReceivedMessage, void> {
    return this.messages();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Stops consuming. Resolves when the consumer holds no more messages. */
  protected abstract stop(): Promise<void>;

  async #close(): Promise<void> {
    this.#member.handling.close();
    await this.stop();
    await this.#member.leave();
  }

  #requireInbox(): Inbox {
    const { inbox } = this.#member.handling;
    if (inbox !== undefined) return inbox;
    throw new Failure(
      'IllegalOperation',
      'Cannot use a loop, ack or retry: the consumer has onMessage, whose result finishes each message',
    );
  }
}

const REQUIRED = [PROPERTY.CORRELATION_ID, PROPERTY.REPLY_TO_CLIENT, PROPERTY.CLUSTER];
const COPIED = [PROPERTY.CORRELATION_ID, PROPERTY.REPLY_TO_CLIENT, PROPERTY.TTL];

/** Sends a reply through the broker that stored the request, as the requester is connected there. */
async function sendReply(
  member: Member,
  request: ReceivedMessage,
  { body, properties = {} }: OutgoingReply,
): Promise<void> {
  const missing = REQUIRED.find((name) => !request.properties.has(name));
  if (missing !== undefined) {
    const message = `Cannot reply to ${request.messageId}: it is no request, it lacks the property ${missing}`;
    throw new Failure('IllegalMessage', message);
  }
  const topic = replyTopic(request.properties.get(PROPERTY.CLUSTER) ?? '');
  const reply = { topic, body, properties };
  await member.session.sendTraced([reply], (stamp) => send(member, request, stamp(reply)));
}

async function send(member: Member, request: ReceivedMessage, reply: OutgoingMessage) {
  const { runtime, uniqueKeys } = member.session;
  const { body, messageId, properties } = encodeMessage(reply, {
    keys: uniqueKeys,
    isIdempotent: false,
  });
  const copied = [...request.properties]
    .filter(([name]) => COPIED.some((one) => one === name))
    .map(([name, value]) => formatProperty(name, value));
  const header = {
    producerGroup: member.group,
    topic: reply.topic,
    defaultTopic: AUTO_CREATE_TOPIC,
    defaultTopicQueueNums: 1,
    queueId: 0,
    sysFlag: 0,
    bornTimestamp: runtime.clock.wallMs(),
    flag: 0,
    properties: properties + formatProperty(PROPERTY.MESSAGE_TYPE, 'reply') + copied.join(''),
    reconsumeTimes: 0,
    unitMode: false,
    bname: request.brokerName,
  };
  const what = `reply to ${request.messageId}`;
  const queue = { topic: reply.topic, brokerName: request.brokerName, queueId: 0 };
  await sendOnce(messageId, queue, (onSent) =>
    member.askMaster(request, brokerRequests.SEND_REPLY_MESSAGE_V2, { header, body, what, onSent }),
  );
}
