/**
 * Sends messages. A send is tried up to `triesMax` times within one timeout, each time on another
 * broker. It is tried again if the broker could not be reached, or refused for a reason that may
 * not apply to other brokers. While there is another broker, a try gets half of the remaining time.
 * Brokers that failed recently are avoided. If there is no broker to send to, a message waits for one.
 *
 * At least once: a message whose answer was lost is sent again, so consumers may see it twice. An
 * idempotent producer asks brokers to store it once. Only the broker group that may have the message
 * can know it, so such a message does not go elsewhere.
 */
import {
  AUTO_CREATE_TOPIC,
  brokerRequests,
  decodeHandle,
  Failure,
  requireGroupName,
  responseCodes,
} from '../../protocol/mod.ts';
import type { Reply } from '../../remoting/mod.ts';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import type { MessageQueue, OutgoingMessage, SendResult, SendStatus } from '../messages/message.ts';
import type { EncodingOptions } from '../messages/message-encoding.ts';
import type { ClientOptions } from '../session/options.ts';
import {
  findGroupWithoutMaster,
  findMaster,
  MASTER_ID,
  publishQueues,
  type TopicRoute,
} from '../session/route.ts';
import { Session } from '../session/session.ts';
import { type StartArguments, withRuntime } from '../session/starting.ts';
import { unlessRefused } from '../session/unless-refused.ts';
import { DoubtfulBrokers } from './doubtful-brokers.ts';
import { Holder } from './holder.ts';
import { batchParcelOf, type Parcel, parcelOf } from './parcel.ts';
import { QueueChoice } from './queue-choice.ts';
import { Tries } from './tries.ts';

/** Maximum number of queues of a topic that its first message creates. */
const DEFAULT_TOPIC_QUEUES = 4;

const NOBODY: ReadonlySet<string> = new Set();

const { RECALL_MESSAGE, SEND_MESSAGE_V2, SEND_BATCH_MESSAGE } = brokerRequests;

const statuses: ReadonlyMap<number, SendStatus> = new Map([
  [responseCodes.SUCCESS, 'SEND_OK'],
  [responseCodes.FLUSH_DISK_TIMEOUT, 'FLUSH_DISK_TIMEOUT'],
  [responseCodes.SLAVE_NOT_AVAILABLE, 'SLAVE_NOT_AVAILABLE'],
  [responseCodes.FLUSH_SLAVE_TIMEOUT, 'FLUSH_SLAVE_TIMEOUT'],
]);

export interface ProducerOptions extends ClientOptions {
  readonly group?: string;
  /** Timeout of a send, including all tries. */
  readonly sendTimeoutMs?: number;
  /** Maximum number of times that a message leaves for a broker. */
  readonly triesMax?: number;
  /**
   * A message that is sent again because its answer was lost is stored once, by Gantry's brokers.
   */
  readonly idempotent?: boolean;
}

export interface SendOptions {
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Sends to this queue only; then the message leaves only once, unless it is idempotent. */
  readonly queue?: MessageQueue | undefined;
}

/** One try of a send. The last three fields are set as far as it gets. */
interface Attempt {
  readonly parcel: Parcel;
  readonly options: SendOptions;
  readonly tries: Tries;
  /** The broker groups that were tried. */
  readonly tried: Set<string>;
  readonly holder: Holder;
  route?: TopicRoute;
  queue?: MessageQueue;
  /** Whether another broker group may get the message if this one fails. */
  hasAnother?: boolean;
}

export class Producer implements AsyncDisposable {
  readonly #session: Session;
  readonly #choice: QueueChoice;
  readonly #doubtful: DoubtfulBrokers;
  readonly #group: string;
  readonly #timeoutMs: number;
  readonly #triesMax: number;
  readonly #isIdempotent: boolean;

  private constructor(runtime: Runtime, options: ProducerOptions) {
    const { group = 'GANTRY_PRODUCER', sendTimeoutMs = 3000, triesMax = 3 } = options;
    this.#isIdempotent = options.idempotent ?? false;
    requireGroupName(group);
    this.#group = group;
    this.#timeoutMs = sendTimeoutMs;
    this.#triesMax = triesMax;
    this.#choice = new QueueChoice(runtime.random);
    const membership = {
      producerDataSet: [{ groupName: group }],
      consumerDataSet: [],
    };
    this.#session = new Session(runtime, options, { membership: () => membership });
    this.#doubtful = new DoubtfulBrokers(runtime.clock, {
      isWanted: (address) => this.#session.isInUse(address),
      answers: (address) => this.#answers(address),
    });
  }

  /** Throws a `Failure` if an option is wrong. Connections are opened when first needed. */
  static start(options: ProducerOptions): Producer;
  static start(runtime: Runtime, options: ProducerOptions): Producer;
  static start(...given: StartArguments<ProducerOptions>): Producer {
    return new Producer(...withRuntime(given));
  }

  get clientId(): string {
    return this.#session.clientId;
  }

  /** The queues of a topic that accept messages. */
  async queues(topic: string): Promise<MessageQueue[]> {
    return publishQueues(await this.#route(topic));
  }

  /**
   * Resolves once the message is stored. A `status` other than `SEND_OK` means that the broker
   * could not confirm in time that the message is on disk or on a replica. Rejects with the error
   * of the last try; if that says that no broker was left, its `cause` is an earlier error.
   */
  async send(message: OutgoingMessage, options: SendOptions = {}): Promise<SendResult> {
    return this.#deliver(parcelOf(message, this.#making), options);
  }

  /** Sends messages of one topic in one request: either all are stored or none. */
  async sendBatch(
    messages: readonly OutgoingMessage[],
    options: SendOptions = {},
  ): Promise<SendResult> {
    return this.#deliver(batchParcelOf(messages, this.#making), options);
  }

  /** Sends without asking for an answer: nobody learns whether the message is stored. */
  async sendOneway(message: OutgoingMessage, { queue }: SendOptions = {}): Promise<void> {
    const parcel = parcelOf(message, this.#making);
    const route = await this.#route(parcel.topic);
    const chosen = queue ?? this.#requireQueue(route, NOBODY);
    const address = this.#requireMaster(route, chosen);
    const leaving = this.#session.remoting.notify(address, {
      code: SEND_MESSAGE_V2.code,
      fields: SEND_MESSAGE_V2.request.encode(this.#header(parcel, chosen)),
      body: parcel.body,
    });
    await this.#doubtful.unanswered(address, leaving);
  }

  /**
   * Takes back a message that consumers do not see yet. Rejects if it is too late, or if the broker
   * does not allow it.
   */
  async recall(recallHandle: string): Promise<void> {
    const { topic, brokerName } = decodeHandle(recallHandle);
    const queue = { topic, brokerName, queueId: 0 };
    const address = this.#requireMaster(await this.#route(topic), queue);
    const header = { producerGroup: this.#group, topic, recallHandle, bname: brokerName };
    const timeoutMs = this.#timeoutMs;
    await this.#session.remoting.request(address, RECALL_MESSAGE, { header, timeoutMs });
  }

  async close(): Promise<void> {
    this.#doubtful.close();
    await this.#session.leave({ producerGroup: this.#group });
    await this.#session.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #making(): EncodingOptions {
    return { keys: this.#session.uniqueKeys, isIdempotent: this.#isIdempotent };
  }

  async #deliver(parcel: Parcel, options: SendOptions): Promise<SendResult> {
    const { clock } = this.#session.runtime;
    const { queue, signal, timeoutMs = this.#timeoutMs } = options;
    const holder = new Holder(this.#isIdempotent, parcel.givenId);
    const triesMax = queue === undefined || holder.isIdempotent ? this.#triesMax : 1;
    const tries = new Tries(clock, { triesMax, timeoutMs });
    const tried = new Set<string>();
    for (;;) {
      signal?.throwIfAborted();
      const attempt: Attempt = { parcel, options, tries, tried, holder };
      try {
        return await this.#try(attempt);
      } catch (error) {
        holder.noteFailure(error, attempt.queue);
        const mayGoElsewhere = attempt.hasAnother === true && holder.name === undefined;
        const hasRoute = attempt.route !== undefined;
        const pauseMs = tries.pauseAfter(error, { mayGoElsewhere, hasRoute });
        // The broker may have moved. If there is no answer, the old route is used.
        const refreshed = unlessRefused(this.#session.routes.refresh(parcel.topic));
        if (!mayGoElsewhere) await (pauseMs > 0 ? sleep(clock, pauseMs, signal) : refreshed);
      }
    }
  }

  async #try(attempt: Attempt): Promise<SendResult> {
    const { parcel, options, tries, tried, holder } = attempt;
    const route = await this.#route(parcel.topic);
    attempt.route = route;
    holder.noteRoute(route);
    const queue = options.queue ?? this.#requireQueue(route, tried, holder.name);
    attempt.queue = queue;
    tried.add(queue.brokerName);
    const isBound = options.queue !== undefined || holder.name !== undefined;
    attempt.hasAnother = !isBound && !tries.isLast && this.#hasAnother(route, tried);
    const address = this.#requireMaster(route, queue);
    const mayGoOn = attempt.hasAnother || (holder.isIdempotent && !tries.isLast);
    const timeoutMs = mayGoOn ? tries.leftMs / 2 : tries.leftMs;
    return this.#post(parcel, queue, { address, timeoutMs, signal: options.signal });
  }

  async #post(
    parcel: Parcel,
    queue: MessageQueue,
    to: {
      readonly address: string;
      readonly timeoutMs: number;
      readonly signal?: AbortSignal | undefined;
    },
  ): Promise<SendResult> {
    const { address, ...limits } = to;
    const row = parcel.isBatch ? SEND_BATCH_MESSAGE : SEND_MESSAGE_V2;
    const call = this.#session.remoting.request(address, row, {
      header: this.#header(parcel, queue),
      body: parcel.body,
      outcomes: [...statuses.keys()],
      what: `send to "${parcel.topic}"`,
      ...limits,
    });
    return resultOf(await this.#doubtful.during(address, call), parcel, queue);
  }

  #header({ topic, properties, sysFlag, flag, isBatch }: Parcel, queue: MessageQueue) {
    return {
      producerGroup: this.#group,
      topic,
      defaultTopic: AUTO_CREATE_TOPIC,
      defaultTopicQueueNums: DEFAULT_TOPIC_QUEUES,
      queueId: queue.queueId,
      sysFlag,
      bornTimestamp: this.#session.runtime.clock.wallMs(),
      flag,
      properties,
      reconsumeTimes: 0,
      unitMode: false,
      batch: isBatch,
      bname: queue.brokerName,
    };
  }

  /** The route of a topic; for a missing topic, the route it will get with its first message. */
  async #route(topic: string): Promise<TopicRoute> {
    const { routes } = this.#session;
    const known = await routes.find(topic);
    if (known !== undefined) return known;
    const model = await this.#session.nameServers.findRoute(AUTO_CREATE_TOPIC);
    if (model === undefined) {
      throw new Failure('TopicNotFound', `Cannot send to "${topic}": no broker has the topic`);
    }
    const queues = model.queues.map((data) => {
      const count = Math.min(DEFAULT_TOPIC_QUEUES, data.readQueues);
      return { ...data, readQueues: count, writeQueues: count };
    });
    const route = { ...model, topic, queues };
    routes.adopt(topic, route);
    return route;
  }

  /** `holder`: the only broker group that comes into question, if any does. */
  #requireQueue(route: TopicRoute, tried: ReadonlySet<string>, holder?: string): MessageQueue {
    const queues = publishQueues(route).filter(
      ({ brokerName }) => holder === undefined || brokerName === holder,
    );
    const chosen = this.#choice.choose(queues, tried, this.#doubtfulIn(route));
    if (chosen !== undefined) return chosen;
    const { topic } = route;
    const group = holder ?? findGroupWithoutMaster(route);
    if (group !== undefined) throw noMaster(topic, group);
    throw new Failure('TopicNotFound', `Cannot send to "${topic}": no queue takes messages now`);
  }

  /** Whether another broker, not tried yet, is likely to take the message. */
  #hasAnother(route: TopicRoute, tried: ReadonlySet<string>): boolean {
    const doubtful = this.#doubtfulIn(route);
    return publishQueues(route).some(
      ({ brokerName }) => !tried.has(brokerName) && !doubtful.has(brokerName),
    );
  }

  #doubtfulIn({ brokers }: TopicRoute): ReadonlySet<string> {
    const names = new Set<string>();
    for (const { brokerName, addresses } of brokers) {
      const master = addresses.get(MASTER_ID);
      if (master !== undefined && this.#doubtful.has(master)) names.add(brokerName);
    }
    return names;
  }

  #requireMaster(route: TopicRoute, { topic, brokerName }: MessageQueue): string {
    const address = findMaster(route, brokerName);
    if (address !== undefined) return address;
    throw noMaster(topic, brokerName);
  }

  /** Whether the broker answers. If it does not, its group may have another master by now. */
  async #answers(address: string): Promise<boolean> {
    const isThere = await this.#session.answers(address);
    if (!isThere) this.#session.routes.refreshAllWith(address);
    return isThere;
  }
}

function noMaster(topic: string, group: string): Failure {
  const message = `Cannot send to "${topic}": broker group "${group}" has no master now`;
  return new Failure('ServiceNotAvailable', message);
}

function resultOf(
  {
    code,
    header,
  }: Reply<{
    msgId: string;
    queueId: number;
    queueOffset: number;
    transactionId?: string | undefined;
    recallHandle?: string | undefined;
  }>,
  { topic, messageId }: Parcel,
  { brokerName }: MessageQueue,
): SendResult {
  return {
    status: statuses.get(code) ?? 'SEND_OK',
    messageId,
    offsetMessageId: header.msgId,
    queue: { topic, brokerName, queueId: header.queueId },
    queueOffset: header.queueOffset,
    transactionId: header.transactionId,
    recallHandle: header.recallHandle,
  };
}
