/** Passes the requests of brokers to a gRPC client, as commands on its telemetry stream. */
import type { Call } from '../../network/grpc/mod.ts';
import { answer, type ClientConnection } from '../../network/remoting/mod.ts';
import {
  type ConsumerData,
  consumeResult,
  consumerRunningInfo,
} from '../../protocol/bodies/mod.ts';
import {
  type Command,
  clientRequests,
  type DecodedRecord,
  decodeRecord,
  Failure,
  type InflatingMachine,
  parseProperties,
  responseCodes,
} from '../../protocol/mod.ts';
import { type Clock, type InternalErrors } from '../../runtime/mod.ts';
import { calls, type Request, type Response, respond } from '../api/calls.ts';
import type { Settings } from '../api/messages.ts';
import { CLIENT_TYPE } from '../api/messages.ts';
import { CODE, OK, outcomeFor } from '../api/status.ts';
import { findPlainBody, needsInflation, toApiMessage } from '../api/stored-message.ts';
import { formatTransactionId } from '../api/transaction-id.ts';

interface Target {
  readonly telemetry: Call | undefined;
  readonly settings: Settings | undefined;
  readonly transactionTopics: ReadonlySet<string>;
  readonly lite: { readonly liteTopics: Set<string> } | undefined;
  consumerData(): ConsumerData[];
}

/** Finds the telemetry stream of a producer that has used transactions in this topic. */
export type FindChecker = (topic: string) => Call | undefined;

const REPLY_MS_MAX = 5000;
/** If a client is more bytes behind than this, the proxy stops reading transaction checks for it. */
const UNSENT_BYTES_MAX = 1024 * 1024;
const LOOK_MS = 10;
/** A client with more unread bytes than this gets no request that needs a reply. */
const ASKED_BYTES_MAX = 16 * 1024 * 1024;

const {
  NOTIFY_UNSUBSCRIBE_LITE,
  CHECK_TRANSACTION_STATE,
  GET_CONSUMER_RUNNING_INFO,
  CONSUME_MESSAGE_DIRECTLY,
} = clientRequests;

export class BrokerRequests {
  readonly #clock: Clock;
  readonly #machine: InflatingMachine;
  readonly #client: Target;
  readonly #findChecker: FindChecker;
  readonly #waiting = new Map<string, (reply: Request<'Telemetry'>) => void>();
  #nonce = 0;

  constructor(machine: InflatingMachine, client: Target, findChecker: FindChecker) {
    this.#findChecker = findChecker;
    this.#clock = machine.clock;
    this.#machine = machine;
    this.#client = client;
  }

  serve(command: Command, broker: ClientConnection, internalErrors: InternalErrors): void {
    const answered = this.#bodyFor(command, broker)
      .then(
        (body) => ({ code: responseCodes.SUCCESS, body }),
        (error: unknown) => outcomeFor(internalErrors, 'a request of a broker', error),
      )
      .then((outcome) => answer(command, outcome, broker));
    internalErrors.watch('a request of a broker', answered);
  }

  settle(reply: Request<'Telemetry'>): void {
    this.#waiting.get((reply.threadStackTrace ?? reply.verifyMessageResult)?.nonce ?? '')?.(reply);
  }

  async #bodyFor(command: Command, broker: ClientConnection): Promise<Buffer | undefined> {
    if (command.code === GET_CONSUMER_RUNNING_INFO.code) return this.#runningInfo(command);
    if (command.code === CONSUME_MESSAGE_DIRECTLY.code) return this.#consume(command);
    if (command.code === NOTIFY_UNSUBSCRIBE_LITE.code) return this.#unsubscribe(command);
    if (command.code !== CHECK_TRANSACTION_STATE.code) {
      throw new Failure('RequestNotSupported', `gRPC clients do not know request ${command.code}`);
    }
    return this.#check(command, broker);
  }

  async #check(command: Command, broker: ClientConnection): Promise<undefined> {
    const header = CHECK_TRANSACTION_STATE.request.decode(command.fields);
    const transactionId = formatTransactionId({
      brokerName: header.bname ?? '',
      queueOffset: header.tranStateTableOffset,
      logOffset: header.commitLogOffset,
    });
    const record = decodeRecord(command.body);
    const { topic } = record;
    // Prefer a client that uses transactions. Other producers of a MIXED topic may ignore checks.
    const { transactionTopics, telemetry } = this.#client;
    const checker =
      (transactionTopics.has(topic) ? telemetry : this.#findChecker(topic)) ?? telemetry;
    if (checker === undefined) return undefined;
    // Stop reading from the broker during decompression, so that checks do not pile up.
    const mustWait = needsInflation(record);
    if (mustWait) broker.pause();
    const plain = mustWait ? await findPlainBody(this.#machine, record) : undefined;
    const message = messageOf(record, plain);
    send(checker, { recoverOrphanedTransactionCommand: { message, transactionId } });
    if (isBehind(checker)) {
      broker.pause();
      this.#resumeLater(broker, checker);
    } else if (mustWait) {
      broker.readOn();
    }
    return undefined;
  }

  #unsubscribe({ fields }: Command): undefined {
    const { liteTopic } = NOTIFY_UNSUBSCRIBE_LITE.request.decode(fields);
    const { lite, telemetry } = this.#client;
    lite?.liteTopics.delete(liteTopic);
    // The notice may be dropped. The broker repeats it when the client repeats its subscription.
    if (telemetry === undefined || isBehind(telemetry)) return;
    send(telemetry, { notifyUnsubscribeLiteCommand: { liteTopic } });
  }

  /**
   * Resumes reading from the broker when the client has caught up. Transaction checks must not be
   * dropped, because a broker repeats them only after minutes.
   */
  #resumeLater(broker: ClientConnection, checker: Call): void {
    this.#clock.after(LOOK_MS, () => {
      if (isBehind(checker) && !broker.closed) this.#resumeLater(broker, checker);
      else broker.readOn();
    });
  }

  async #runningInfo({ fields }: Command): Promise<Buffer> {
    const { jstackEnable = false } = GET_CONSUMER_RUNNING_INFO.request.decode(fields);
    const reply = jstackEnable
      ? await this.#ask((nonce) => ({ printThreadStackTraceCommand: { nonce } }))
      : undefined;
    const [consumer] = this.#client.consumerData();
    const info = {
      ...consumerRunningInfo.fallback(),
      jstack: reply?.threadStackTrace?.threadStackTrace.toString(),
      subscriptionSet: consumer?.subscriptionDataSet ?? [],
      properties: runningProperties(this.#client.settings),
    };
    return consumerRunningInfo.encode(info, 'legacy');
  }

  async #consume(command: Command): Promise<Buffer> {
    const startMs = this.#clock.monotonicMs();
    const record = decodeRecord(command.body);
    const plain = needsInflation(record) ? await findPlainBody(this.#machine, record) : undefined;
    const message = messageOf(record, plain);
    const { status } = await this.#ask((nonce) => ({ verifyMessageCommand: { nonce, message } }));
    const failed = status.code === CODE.FAILED_TO_CONSUME_MESSAGE ? 'CR_LATER' : 'CR_RETURN_NULL';
    return consumeResult.encode({
      consumeResult: status.code === CODE.OK ? 'CR_SUCCESS' : failed,
      remark: status.message,
      spentTimeMills: Math.round(this.#clock.monotonicMs() - startMs),
      autoCommit: true,
      order: false,
    });
  }

  #ask(commandOf: (nonce: string) => Response<'Telemetry'>): Promise<Request<'Telemetry'>> {
    const nonce = String(this.#nonce++);
    const { promise, resolve, reject } = Promise.withResolvers<Request<'Telemetry'>>();
    const timer = this.#clock.after(REPLY_MS_MAX, () => {
      reject(new Failure('ConsumerTimedOut', `The client did not reply within ${REPLY_MS_MAX} ms`));
    });
    this.#waiting.set(nonce, resolve);
    const { telemetry } = this.#client;
    if (telemetry !== undefined && telemetry.unsentBytes <= ASKED_BYTES_MAX) {
      send(telemetry, commandOf(nonce));
    }
    return promise.finally(() => {
      timer.cancel();
      this.#waiting.delete(nonce);
    });
  }
}

function runningProperties(settings: Settings | undefined): Map<string, string> {
  const isPull = settings?.clientType === CLIENT_TYPE.PULL_CONSUMER;
  return new Map([
    ...(settings?.clientProperties ?? []).map(({ key, value }) => [key, value] as const),
    ['PROP_CONSUME_TYPE', isPull ? 'CONSUME_ACTIVELY' : 'CONSUME_POP'],
    ['PROP_CLIENT_VERSION', settings?.userAgent.version ?? ''],
    ['PROP_CONSUMER_START_TIMESTAMP', '0'],
  ]);
}

function send(telemetry: Call, command: Response<'Telemetry'>): void {
  respond(telemetry, calls.Telemetry.response, { status: OK, ...command });
}

function isBehind({ isOpen, unsentBytes }: Call): boolean {
  return isOpen && unsentBytes > UNSENT_BYTES_MAX;
}

function messageOf(record: DecodedRecord, plain: Buffer | undefined) {
  const delivery = { topic: { name: record.topic }, attempt: record.reconsumeTimes + 1, plain };
  return toApiMessage(record, parseProperties(record.properties), delivery);
}
