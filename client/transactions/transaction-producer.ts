/**
 * Sends messages that consumers get only if a local transaction of the application commits.
 *
 * The local transaction is passed as a function, so the producer can avoid calling the checker while
 * that function runs. If the transaction ends without a confirmed decision, the checker decides.
 *
 * Bound: a transaction takes the room of one send until it has ended.
 */
import { Failure, requireGroupName, requireTopicName } from '../../protocol/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { MessageQueue, OutgoingMessage, SendResult } from '../messages/message.ts';
import { UnconfirmedSend } from '../messages/unconfirmed-send.ts';
import { SendLine } from '../producer/send-line.ts';
import {
  SENDER_RULES,
  type SenderOptions,
  type SendOptions,
  sendSettingsOf,
} from '../producer/send-options.ts';
import type { SendPayload } from '../producer/send-payload.ts';
import type { Ticket } from '../producer/send-room.ts';
import { type StartOptions, started } from '../session/abortable.ts';
import { is, type RulesOf } from '../session/option-rules.ts';
import {
  CLIENT_RULES,
  type ClientOptions,
  type StartArguments,
  withRuntime,
} from '../session/options.ts';
import { Registration } from '../session/registration.ts';
import { Session } from '../session/session.ts';
import { type CheckOptions, Checks } from './checks.ts';
import { type Decision, type DecisionParts, requireDecision, sendDecision } from './decision.ts';
import { halfPayloadOf, type TransactionMessage } from './half-payload.ts';

export interface TransactionProducerOptions<D extends Decision = Decision>
  extends ClientOptions,
    StartOptions,
    CheckOptions<D>,
    SenderOptions {}

const TRANSACTION_RULES: RulesOf<TransactionProducerOptions> = {
  ...CLIENT_RULES,
  ...SENDER_RULES,
  signal: is.object,
  topics: is.checkedLater,
  checker: is.checkedLater,
  checkTimeoutMs: is.duration,
};

/**
 * A function that does the application's work. It must record the work, so that a checker can find it
 * by `messageId`. `send` and `start` declare `const D`, because TypeScript otherwise refuses an async
 * function that always returns the same decision.
 */
export type LocalTransaction<D extends Decision = Decision> = (half: {
  readonly messageId: string;
}) => D | Promise<D>;

export interface TransactionResult {
  readonly messageId: string;
  readonly queue: MessageQueue;
  /** What the local transaction returned. */
  readonly decision: Decision;
  /**
   * True if the broker has confirmed that the outcome is `decision`. If false, a checker decides the
   * transaction, so do not send the message again. The exception is an `error` with the code 604: the
   * transaction has ended in another way, for example by the checker of another process.
   */
  readonly isConfirmed: boolean;
  /** Why a commit or a rollback is not confirmed. */
  readonly error: Error | undefined;
}

interface Call {
  readonly message: OutgoingMessage;
  /** Set when the call has room. */
  messageId?: string;
}

/** Sends messages that consumers get only if a local transaction of the application commits. */
export class TransactionProducer implements AsyncDisposable {
  readonly #options: TransactionProducerOptions;
  readonly #parts: DecisionParts;
  readonly #checks: Checks;
  readonly #registration: Registration;
  readonly #line: SendLine;
  readonly #startHalf: (ticket: Ticket<Call, SendResult>) => void;
  readonly #calls = new Set<Promise<unknown>>();
  /** The message ids of the running transactions, from before the half message leaves. */
  readonly #running = new Set<string>();
  #closing: Promise<void> | undefined;

  private constructor(runtime: Runtime, options: TransactionProducerOptions) {
    requireOptions(options);
    const { group, topics } = options;
    const settings = sendSettingsOf(options);
    const membership = { producerDataSet: [{ groupName: group }], consumerDataSet: [] };
    this.#options = options;
    this.#checks = new Checks(runtime, options, (messageId) => this.#running.has(messageId));
    const session = new Session(runtime, options, {
      membership: () => membership,
      onRequest: (command, connection) => this.#checks.onRequest(command, connection),
    });
    // Retries stay on one broker group. A copy on a second group would be committed as a duplicate.
    this.#line = new SendLine(session, settings, true);
    const { sender } = this.#line;
    this.#parts = { session, group, sender };
    this.#startHalf = this.#line.starterOf<Call, SendResult>({
      encode: (call) => this.#encode(call),
      leave: (payload, ticket) => ticket.follow(sender.send(payload, ticket.options)),
    });
    this.#registration = new Registration(session, topics);
  }

  /**
   * Resolves when the masters of the topics know the producer; unreachable masters learn of it later.
   * Rejects with a `Failure` if an option is wrong, and with a `RemoteRefusal` if a broker refuses the
   * user.
   */
  static async start<const D extends Decision>(
    options: TransactionProducerOptions<D>,
  ): Promise<TransactionProducer>;
  static async start<const D extends Decision>(
    runtime: Runtime,
    options: TransactionProducerOptions<D>,
  ): Promise<TransactionProducer>;
  static async start(
    ...given: StartArguments<TransactionProducerOptions>
  ): Promise<TransactionProducer> {
    const producer = new TransactionProducer(...withRuntime(given, TRANSACTION_RULES));
    return started(producer, producer.#options, () => producer.#registration.start());
  }

  /** The id by which brokers and tools know this client. */
  get clientId(): string {
    return this.#parts.session.clientId;
  }

  /**
   * Stores the message hidden from consumers, runs `local`, and sends its decision to the broker.
   *
   * If the message could not be stored, rejects without running `local`. If `local` throws, rejects
   * with that error and leaves the transaction to the checker, because the work may have been done
   * anyway. If `local` returns a decision, the call always resolves.
   */
  async send<const D extends Decision>(
    message: TransactionMessage,
    local: LocalTransaction<D>,
    options: SendOptions = {},
  ): Promise<TransactionResult> {
    if (this.#closing !== undefined) {
      throw new Failure('IllegalOperation', 'Cannot begin a transaction: the producer is closed');
    }
    if (typeof local !== 'function') {
      throw new Failure(
        'InvalidParameter',
        'Cannot begin a transaction: the second argument must be a function that returns "commit" or "rollback"',
      );
    }
    const running = this.#parts.session.sendTraced([message], (stamp) =>
      this.#run(this.#line.keep(stamp(message)), local, options),
    );
    this.#calls.add(running);
    try {
      return await running;
    } finally {
      this.#calls.delete(running);
    }
  }

  /**
   * Resolves when a send would start at once. A transaction takes room until it has ended. Rejects if
   * the producer is closed.
   */
  waitForRoom(): Promise<void> {
    return this.#line.room.whenFree();
  }

  /** Resolves when all sends that were called before have ended. A local transaction must not await it. */
  async flush(): Promise<void> {
    await Promise.allSettled(this.#calls);
  }

  /**
   * Waits for running sends, so a local transaction must not await `close`. Transactions that stay open
   * are left to the group's other producers, including producers that start later.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(
    message: OutgoingMessage,
    local: LocalTransaction,
    options: SendOptions,
  ): Promise<TransactionResult> {
    const call: Call = { message };
    try {
      const half = await this.#storeHalf(call, options);
      return await this.#line.room.occupy(() => this.#decide(half, local));
    } finally {
      if (call.messageId !== undefined) this.#running.delete(call.messageId);
    }
  }

  #encode(call: Call): SendPayload {
    const payload = halfPayloadOf(call.message, this.#options, this.#parts.session.uniqueKeys);
    call.messageId = payload.messageId;
    this.#running.add(payload.messageId);
    return payload;
  }

  async #decide(half: SendResult, local: LocalTransaction): Promise<TransactionResult> {
    const { messageId, queue } = half;
    const decision = requireDecision(await local({ messageId }));
    const result = { messageId, queue, decision };
    if (decision === 'unknown') return { ...result, isConfirmed: false, error: undefined };
    const error = await sendDecision(this.#parts, half, decision);
    if (error !== undefined) {
      const facts = { topic: queue.topic, messageId, decision, error };
      this.#parts.session.runtime.log.warn('The end of a transaction is not confirmed', facts);
    }
    return { ...result, isConfirmed: error === undefined, error };
  }

  /** No local work follows an unconfirmed half message, so it is rolled back if its place is known. */
  async #storeHalf(call: Call, options: SendOptions): Promise<SendResult> {
    try {
      return await this.#line.room.enter(call, options, this.#startHalf);
    } catch (error) {
      const half = error instanceof UnconfirmedSend ? error.placement : undefined;
      if (half !== undefined) await sendDecision(this.#parts, half, 'rollback');
      throw error;
    }
  }

  async #close(): Promise<void> {
    const { session, group } = this.#parts;
    await Promise.all([this.#line.room.close(), this.flush()]);
    this.#registration.close();
    this.#checks.close();
    this.#line.stop();
    await session.leave({ producerGroup: group });
    await session.close();
  }
}

/** Validates the options at run time, for applications in plain JavaScript. */
function requireOptions({ group, topics, checker }: Partial<TransactionProducerOptions>): void {
  if (typeof group !== 'string') throw missing('group', 'a name that only this application uses');
  if (!Array.isArray(topics) || topics.length === 0) {
    throw missing('topics', 'a list of the topics that it sends to');
  }
  if (typeof checker !== 'function') {
    throw missing('checker', 'a function that finds out how a transaction ended');
  }
  requireGroupName(group);
  for (const topic of topics as readonly string[]) requireTopicName(topic);
}

function missing(option: string, expected: string): Failure {
  const message = `Cannot start a producer of transactions: the option ${option} must be ${expected}`;
  return new Failure('InvalidParameter', message);
}
