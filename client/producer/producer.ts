/** The producer of ordinary messages. See `sender.ts` for when and where a send is retried. */
import { brokerRequests, decodeHandle, requireGroupName } from '../../protocol/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type {
  MessageQueue,
  OutgoingMessage,
  ReceivedReply,
  SendResult,
} from '../messages/message.ts';
import { is, type RulesOf } from '../session/option-rules.ts';
import {
  CLIENT_RULES,
  type ClientOptions,
  type StartArguments,
  withRuntime,
} from '../session/options.ts';
import { Session } from '../session/session.ts';
import { AutoBatch } from './auto-batch.ts';
import { Requests } from './requests.ts';
import { startersOf } from './send-kinds.ts';
import { SendLine } from './send-line.ts';
import {
  SENDER_RULES,
  type SenderOptions,
  type SendOptions,
  sendSettingsOf,
} from './send-options.ts';
import type { Sender } from './sender.ts';

const { RECALL_MESSAGE } = brokerRequests;
const NO_OPTIONS: SendOptions = {};

export interface ProducerOptions extends ClientOptions, Partial<SenderOptions> {
  /**
   * If absent, Gantry's brokers store a send once, even if the producer repeats it after a lost answer.
   * If true, they also store a message once that you send several times with the same `messageId`. If
   * false, a repeat may go to another broker group: fewer sends fail, but some are stored twice.
   */
  readonly idempotent?: boolean;
  /**
   * Whether messages that are sent in the same turn of the event loop are batched; true if absent. No
   * message waits for others, and each keeps its own result.
   */
  readonly autoBatch?: boolean;
}

const PRODUCER_RULES: RulesOf<ProducerOptions> = {
  ...CLIENT_RULES,
  ...SENDER_RULES,
  idempotent: is.flag,
  autoBatch: is.flag,
};

/** Sends messages and requests. */
export class Producer implements AsyncDisposable {
  readonly #session: Session;
  readonly #line: SendLine;
  readonly #sender: Sender;
  readonly #requests: Requests;
  readonly #group: string;
  readonly #starters: ReturnType<typeof startersOf>;
  #closing: Promise<void> | undefined;

  private constructor(runtime: Runtime, options: ProducerOptions) {
    const { autoBatch = true, group = 'GANTRY_PRODUCER', idempotent } = options;
    requireGroupName(group);
    const settings = sendSettingsOf({ ...options, group });
    this.#group = group;
    const membership = { producerDataSet: [{ groupName: group }], consumerDataSet: [] };
    this.#session = new Session(runtime, options, {
      membership: () => membership,
      onRequest: (command) => this.#requests.onRequest(command),
    });
    this.#line = new SendLine(this.#session, settings, idempotent);
    this.#sender = this.#line.sender;
    this.#requests = new Requests(this.#session, this.#sender);
    this.#starters = startersOf({
      line: this.#line,
      requests: this.#requests,
      encoding: { keys: this.#session.uniqueKeys, isIdempotent: idempotent === true },
      autoBatch: autoBatch ? new AutoBatch(runtime.clock, this.#sender) : undefined,
    });
  }

  /** Throws a `Failure` if an option is wrong. Connections are opened when first needed. */
  static start(options: ProducerOptions): Producer;
  static start(runtime: Runtime, options: ProducerOptions): Producer;
  static start(...given: StartArguments<ProducerOptions>): Producer {
    return new Producer(...withRuntime(given, PRODUCER_RULES));
  }

  /** The id by which brokers and tools know this client. */
  get clientId(): string {
    return this.#session.clientId;
  }

  /** The queues of a topic that accept messages. */
  async queues(topic: string): Promise<MessageQueue[]> {
    return this.#sender.queues(topic);
  }

  /** The queue that this key, as a message group, has now. */
  queueFor(topic: string, key: string): Promise<MessageQueue> {
    return this.#sender.queueFor(topic, key);
  }

  /**
   * Resolves once the message is stored as safely as the broker promises. Rejects with
   * `UnconfirmedSend` if any try may have stored it. Otherwise the message is not stored, and it rejects
   * with the error of the last try. If that error only says that no broker was left, its `cause` is an
   * earlier error. If the producer is full, the send first waits for room.
   */
  send(message: OutgoingMessage, options: SendOptions = NO_OPTIONS): Promise<SendResult> {
    const { tracing } = this.#session;
    return tracing === undefined
      ? this.#send(message, options)
      : this.#sendTraced(message, options);
  }

  /**
   * Sends a message and resolves with the first reply of a consumer. If the message is stored and no
   * reply arrives in time, rejects with `MissingReply`. Other errors are those of `send`.
   */
  request(message: OutgoingMessage, options: SendOptions = {}): Promise<ReceivedReply> {
    const { room } = this.#line;
    return this.#session.sendTraced([message], (stamp) => {
      const reply = Promise.withResolvers<ReceivedReply>();
      const input = { message: this.#line.keep(stamp(message)), reply };
      room.enter(input, options, this.#starters.request).catch(reply.reject);
      return reply.promise;
    });
  }

  /** Sends messages of one topic in one request, to one queue. */
  async sendBatch(
    messages: readonly OutgoingMessage[],
    options: SendOptions = {},
  ): Promise<SendResult> {
    const line = this.#line;
    return this.#session.sendTraced(messages, (stamp) => {
      const kept: readonly OutgoingMessage[] = messages.map((message) => line.keep(stamp(message)));
      return line.room.enter(kept, options, this.#starters.batch);
    });
  }

  /** Sends without asking for an answer, so the caller never learns whether the message was stored. */
  async sendOneway(message: OutgoingMessage, options: SendOptions = {}): Promise<void> {
    const line = this.#line;
    await this.#session.sendTraced([message], (stamp) =>
      line.room.enter(line.keep(stamp(message)), options, this.#starters.oneway),
    );
  }

  /**
   * Resolves when a send would start at once. A loop that awaits this before each send needs constant
   * memory. Rejects if the producer is closed.
   */
  waitForRoom(): Promise<void> {
    return this.#line.room.whenFree();
  }

  /** Resolves when all sends that were called before have succeeded or failed. It never rejects. */
  flush(): Promise<void> {
    return this.#line.room.flush();
  }

  /**
   * Cancels a delayed message that is not delivered yet. Rejects if it is too late, or if the broker
   * does not allow recalls.
   */
  async recall(recallHandle: string): Promise<void> {
    const { topic, brokerName } = decodeHandle(recallHandle);
    const address = await this.#sender.requireMasterOf({ topic, brokerName, queueId: 0 });
    const header = { producerGroup: this.#group, topic, recallHandle, bname: brokerName };
    const { timeoutMs } = this.#sender;
    await this.#session.remoting.request(address, RECALL_MESSAGE, { header, timeoutMs });
  }

  /**
   * Refuses new sends, waits for the others as `flush` does, and closes the connections. Requests that
   * then still wait for a reply are rejected.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** This method is separate from `send`, so that `send` creates no closure. */
  #sendTraced(message: OutgoingMessage, options: SendOptions): Promise<SendResult> {
    return this.#session.sendTraced([message], (stamp) => this.#send(stamp(message), options));
  }

  #send(message: OutgoingMessage, options: SendOptions): Promise<SendResult> {
    const line = this.#line;
    return line.room.enter(line.keep(message), options, this.#starters.message);
  }

  async #close(): Promise<void> {
    await this.#line.room.close();
    this.#requests.close();
    this.#line.stop();
    await this.#session.leave({ producerGroup: this.#group });
    await this.#session.close();
  }
}
