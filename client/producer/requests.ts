/**
 * Requests that wait for replies. A request contains its sender's client id, and a broker pushes the
 * reply to the connection that has sent a heartbeat with that id. Java's consumers reply through any
 * broker of the cluster, so the producer registers with all brokers.
 *
 * Bound: the requests that the application has begun. Each has a timeout.
 */
import {
  type Command,
  clientRequests,
  Failure,
  formatProperty,
  NO_BODY,
  PROPERTY,
  parseProperties,
  replyTopic,
} from '../../protocol/mod.ts';
import { NetworkError, offAbort, onAbort, startTimeout } from '../../runtime/mod.ts';
import type { Placement, ReceivedReply, SendResult } from '../messages/message.ts';
import { decodeReply } from '../messages/message-decoding.ts';
import { UnconfirmedSend } from '../messages/unconfirmed-send.ts';
import { Registration } from '../session/registration.ts';
import type { TopicRoute } from '../session/route.ts';
import type { Session } from '../session/session.ts';
import type { SendOptions } from './send-options.ts';
import type { SendPayload } from './send-payload.ts';
import type { Sender } from './sender.ts';

/** A request is stored, but no reply has come in time. A consumer may still get the request. */
export class MissingReply extends NetworkError {
  /** Where the request is stored. */
  readonly placement: Placement;

  constructor(placement: Placement, timeoutMs: number) {
    const reason = `none came within ${timeoutMs} ms; the request is stored`;
    super('TimedOut', `Cannot get a reply from "${placement.queue.topic}": ${reason}`);
    this.placement = placement;
  }
}

export interface BegunRequest {
  readonly sent: Promise<SendResult>;
  readonly reply: Promise<ReceivedReply>;
}

interface Waiting {
  readonly resolve: (reply: ReceivedReply) => void;
  readonly giveUp: (cause: unknown) => void;
}

export class Requests {
  readonly #session: Session;
  readonly #sender: Sender;
  readonly #registration: Registration;
  /** The requests that wait for a reply, by correlation id. */
  readonly #waiting = new Map<string, Waiting>();

  constructor(session: Session, sender: Sender) {
    this.#session = session;
    this.#sender = sender;
    this.#registration = new Registration(session, []);
  }

  /**
   * Sends a request. `sent` settles when the send has ended. `reply` rejects as a send does, or with
   * `MissingReply`. After an abort or a close, a stored request gives `UnconfirmedSend`.
   */
  begin(payload: SendPayload, options: SendOptions): BegunRequest {
    const { clientId, runtime } = this.#session;
    const { timeoutMs = this.#sender.timeoutMs } = options;
    const id = runtime.random.bytes(16).toString('hex');
    const properties =
      payload.properties +
      formatProperty(PROPERTY.CORRELATION_ID, id) +
      formatProperty(PROPERTY.REPLY_TO_CLIENT, clientId) +
      formatProperty(PROPERTY.TTL, String(Math.ceil(timeoutMs)));
    const limits = { ...options, timeoutMs };
    this.#register(payload.topic);
    const sent = this.#sender.send({ ...payload, properties, isRequest: true }, limits);
    return { sent, reply: this.#awaitReply(id, sent, limits) };
  }

  /** Handles a reply, and drops late or duplicate replies. Returns false for any other request. */
  onRequest({ body, code, fields }: Command): Buffer | false {
    if (code !== clientRequests.PUSH_REPLY_MESSAGE_TO_CLIENT.code) return false;
    const properties = parseProperties(fields['properties'] ?? '');
    const reply = this.#waiting.get(properties.get(PROPERTY.CORRELATION_ID) ?? '');
    try {
      reply?.resolve(decodeReply(body, Number(fields['sysFlag']), properties));
    } catch (error) {
      reply?.giveUp(error);
    }
    return NO_BODY;
  }

  /** Call it when all sends have ended. */
  close(): void {
    this.#registration.close();
    const reason = new Failure('IllegalOperation', 'Cannot get a reply: the producer is closed');
    for (const { giveUp } of this.#waiting.values()) giveUp(reason);
  }

  async #awaitReply(
    id: string,
    sent: Promise<SendResult>,
    { signal, timeoutMs }: SendOptions & { readonly timeoutMs: number },
  ): Promise<ReceivedReply> {
    const { promise, reject, resolve } = Promise.withResolvers<ReceivedReply>();
    // The reply may arrive before the send's answer. But only that answer tells how to fail.
    const failAsStored = (errorOf: (stored: SendResult) => Error): void =>
      void sent.then((stored) => reject(errorOf(stored)), reject);
    const giveUp = (cause: unknown): void =>
      failAsStored(
        (it) => new UnconfirmedSend(it.messageId, { cause, queue: it.queue, placement: it }),
      );
    const abort = (): void => giveUp(signal?.reason);
    const timer = startTimeout(this.#session.runtime.clock, timeoutMs, () =>
      failAsStored((stored) => new MissingReply(stored, timeoutMs)),
    );
    sent.catch(reject);
    onAbort(signal, abort);
    this.#waiting.set(id, { resolve, giveUp });
    try {
      return await promise;
    } finally {
      timer.cancel();
      offAbort(signal, abort);
      this.#waiting.delete(id);
    }
  }

  /** A failed lookup is left to the send, which shares it. */
  #register(topic: string): void {
    const add = (route: TopicRoute | undefined): void => {
      for (const { cluster } of route?.brokers ?? []) {
        this.#registration.add(topic);
        this.#registration.add(replyTopic(cluster));
      }
    };
    this.#session.routes.find(topic).then(add, () => undefined);
  }
}
