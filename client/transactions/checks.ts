/**
 * Answers the brokers' transaction checks (CHECK_TRANSACTION_STATE) with the decision of the
 * application's checker. If the checker fails, nothing is sent: the broker asks again, and only the
 * answer `unknown` counts towards giving the transaction up.
 *
 * Bound: `PENDING_MAX` checks with `PENDING_BYTES_MAX` in total. Further checks are dropped.
 */

import type { ClientConnection } from '../../network/remoting/mod.ts';
import { brokerRequests, type Command, clientRequests, PROPERTY } from '../../protocol/mod.ts';
import { AssertionError, type Runtime, Semaphore } from '../../runtime/mod.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import { decodeMessages, unreadableError, withPlainBody } from '../messages/message-decoding.ts';
import { type Decision, decisionCodes, requireDecision } from './decision.ts';

const RUNNING_MAX = 20;
const PENDING_MAX = 10_000;
const PENDING_BYTES_MAX = 67_108_864;
const TIMEOUT_MS = 10_000;

const { CHECK_TRANSACTION_STATE } = clientRequests;
const { END_TRANSACTION } = brokerRequests;

/** Decides how a transaction ended. `signal` is aborted when the answer is no longer needed. */
export type TransactionChecker<D extends Decision = Decision> = (
  message: ReceivedMessage,
  signal: AbortSignal,
) => D | Promise<D>;

export interface CheckOptions<D extends Decision = Decision> {
  /** The producer group. All its producers need the same checker, since brokers may ask any of them. */
  readonly group: string;
  /** All topics that the producer sends to. It answers checks for these topics as soon as it starts. */
  readonly topics: readonly string[];
  /**
   * Finds out how a transaction ended, even one begun by another process of the group. Must return
   * `unknown` while that process may still commit. After an error, the broker asks again.
   */
  readonly checker: TransactionChecker<D>;
  /** If the checker takes longer than this, the check fails; 10,000 if absent. */
  readonly checkTimeoutMs?: number;
}

interface Check {
  readonly header: ReturnType<typeof CHECK_TRANSACTION_STATE.request.decode>;
  readonly connection: ClientConnection;
}

export class Checks {
  readonly #runtime: Runtime;
  readonly #options: CheckOptions;
  readonly #isRunningHere: (messageId: string) => boolean;
  readonly #slots = new Semaphore(RUNNING_MAX);
  /** The newest check for each message id. Earlier checks name outdated copies of the half message. */
  readonly #pending = new Map<string, Check>();
  readonly #calls = new Set<AbortController>();
  #pendingBytes = 0;
  #hasDropped = false;
  #isClosed = false;

  constructor(
    runtime: Runtime,
    options: CheckOptions,
    isRunningHere: (messageId: string) => boolean,
  ) {
    this.#runtime = runtime;
    this.#options = options;
    this.#isRunningHere = isRunningHere;
  }

  onRequest(command: Command, connection: ClientConnection): boolean {
    if (command.code !== CHECK_TRANSACTION_STATE.code) return false;
    this.#take(command, connection).catch((error: unknown) => {
      if (error instanceof AssertionError) throw error;
      this.#runtime.log.warn('The check of a transaction could not be read', { error });
    });
    return true;
  }

  /** Does not wait for running checkers. Their transactions stay open. */
  close(): void {
    this.#isClosed = true;
    for (const call of this.#calls) call.abort(new Error('The producer is closed'));
  }

  async #take({ fields, body }: Command, connection: ClientConnection): Promise<void> {
    const header = CHECK_TRANSACTION_STATE.request.decode(fields);
    const [message] = decodeMessages(body, header.bname ?? '');
    if (message === undefined || !this.#mayDecide(message)) return;
    const { messageId } = message;
    const isPending = this.#pending.has(messageId);
    if (!(isPending || this.#hasRoom())) return;
    this.#pending.set(messageId, { header, connection });
    if (isPending) return;
    const bytes = body.length + message.body.length;
    this.#pendingBytes += bytes;
    const decision = await this.#slots.run(() => this.#ask(message));
    const newest = this.#pending.get(messageId);
    this.#pending.delete(messageId);
    this.#pendingBytes -= bytes;
    if (this.#pending.size === 0) this.#hasDropped = false;
    if (newest !== undefined && decision !== undefined) this.#answer(newest, message, decision);
  }

  /**
   * Whether the checker may be called. It might wrongly roll back a transaction that is still running,
   * or that belongs to another topic or group.
   */
  #mayDecide({ topic, messageId, properties }: ReceivedMessage): boolean {
    const { log } = this.#runtime;
    const { group, topics } = this.#options;
    if (this.#isRunningHere(messageId)) {
      log.warn('A broker asks about a transaction that is still running', { topic, messageId });
      return false;
    }
    if (topics.includes(topic) && properties.get(PROPERTY.PRODUCER_GROUP) === group) return true;
    log.warn('A broker asks about a transaction of another topic or group', { topic, messageId });
    return false;
  }

  #hasRoom(): boolean {
    const { size } = this.#pending;
    if (size < PENDING_MAX && this.#pendingBytes < PENDING_BYTES_MAX) return true;
    if (!this.#hasDropped) {
      this.#runtime.log.warn('Checks of transactions are dropped: too many wait', { size });
    }
    this.#hasDropped = true;
    return false;
  }

  async #ask(message: ReceivedMessage): Promise<Decision | undefined> {
    if (this.#isClosed) return undefined;
    const { clock, log } = this.#runtime;
    const { checker, checkTimeoutMs = TIMEOUT_MS } = this.#options;
    const call = new AbortController();
    const aborted = new Promise<never>((_resolve, reject) => {
      call.signal.addEventListener('abort', () => reject(call.signal.reason as Error));
    });
    const timer = clock.after(checkTimeoutMs, () => {
      call.abort(new Error(`The checker gave no answer within ${checkTimeoutMs} ms`));
    });
    this.#calls.add(call);
    try {
      const plain =
        message.compression === undefined
          ? message
          : await Promise.race([aborted, withPlainBody(this.#runtime, message)]);
      if (plain.bodyError !== undefined) throw unreadableError(plain);
      return requireDecision(await Promise.race([aborted, checker(plain, call.signal)]));
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      const { topic, messageId } = message;
      log.warn('A transaction stays open: its check failed', { topic, messageId, error });
      return undefined;
    } finally {
      timer.cancel();
      this.#calls.delete(call);
    }
  }

  /** Sends the answer as a oneway request. If the answer is lost, the broker asks again. */
  #answer({ header, connection }: Check, message: ReceivedMessage, decision: Decision): void {
    const fields = END_TRANSACTION.request.encode({
      // Send the real topic. The check names the half topic, on which the user has no rights.
      topic: message.topic,
      producerGroup: this.#options.group,
      tranStateTableOffset: header.tranStateTableOffset,
      commitLogOffset: header.commitLogOffset,
      commitOrRollback: decisionCodes[decision],
      fromTransactionCheck: true,
      msgId: message.messageId,
      transactionId: header.transactionId,
      bname: header.bname,
    });
    connection.notify({ code: END_TRANSACTION.code, fields });
  }
}
