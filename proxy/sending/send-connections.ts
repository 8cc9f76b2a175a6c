/**
 * Carries sends to brokers, on one connection for each broker. It does the same as
 * `RemotingClient.request`, but costs much less: requests are written straight into the output buffer,
 * answers are read from the input buffer, and one timer serves all sends.
 */

import {
  type ClientConnection,
  RemoteRefusal,
  type RemotingClient,
} from '../../network/remoting/mod.ts';
import {
  ANSWER_FLAG,
  brokerRequests,
  decodeCommand,
  HeaderScan,
  parseDecimal,
  parseOffsetMessageId,
} from '../../protocol/mod.ts';
import { type Clock, NetworkError, type Timer } from '../../runtime/mod.ts';
import type { CallContext } from '../api/calls.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Masters } from '../cluster/masters.ts';
import type { OutgoingMessage } from './outgoing-message.ts';
import { type SendTarget, writeSend } from './send-frame.ts';

export interface Stored {
  readonly queueOffset: number;
  /** Only known for delayed and transactional messages. */
  readonly logOffset: number;
  readonly recallHandle: string | undefined;
}

interface Waiting {
  readonly message: OutgoingMessage;
  readonly connection: ClientConnection;
  readonly brokerName: string;
  readonly tick: number;
  readonly resolve: (stored: Stored) => void;
  readonly reject: (error: unknown) => void;
}

const TICK_MS = 250;
/** If a send has no answer after this many ticks, further sends avoid its broker. */
const SLOW_TICKS = 3;
/** The timeout of a send. It is longer than a broker waits for its disk or its replicas. */
const TIMEOUT_TICKS = 24;

export class SendConnections {
  readonly #remoting: RemotingClient;
  readonly #connections = new Map<string, ClientConnection>();
  /**
   * The open sends, indexed by opaque id. An id is reused after its answer, or after its connection has
   * ended. This is an array, because a `Map` keeps finished sends alive until a full garbage
   * collection.
   */
  readonly #waiting: (Waiting | undefined)[] = [];
  readonly #freeIds: number[] = [];
  readonly #scan = new HeaderScan();
  readonly #timer: Timer;
  #tick = 0;

  constructor(clock: Clock, cluster: Pick<Cluster, 'newRemoting' | 'masters'>) {
    this.#remoting = cluster.newRemoting({
      connectTimeoutMs: 1000,
      onFrame: (buffer, start, end) => this.#onAnswer(buffer, start, end),
    });
    this.#timer = clock.every(TICK_MS, () => this.#expire(cluster.masters));
  }

  find(address: string): ClientConnection | undefined {
    const connection = this.#connections.get(address);
    return connection?.closed === false ? connection : undefined;
  }

  async connect(address: string): Promise<ClientConnection> {
    const connection = await this.#remoting.connect(address);
    if (this.#connections.get(address) === connection) return connection;
    this.#connections.set(address, connection);
    connection.onClose(() => {
      if (this.#connections.get(address) === connection) this.#connections.delete(address);
      this.#fail(
        connection,
        new NetworkError('Reset', `Cannot send to ${address}: the connection closed`),
      );
    });
    return connection;
  }

  send(
    connection: ClientConnection,
    message: OutgoingMessage,
    queue: SendTarget,
    clientFields: CallContext['clientFields'],
  ): Promise<Stored> {
    const opaque = this.#freeIds.pop() ?? this.#waiting.length;
    writeSend(connection, message, queue, opaque, clientFields);
    return new Promise((resolve, reject) => {
      this.#waiting[opaque] = {
        message,
        connection,
        brokerName: queue.brokerName,
        tick: this.#tick,
        resolve,
        reject,
      };
    });
  }

  close(): Promise<void> {
    this.#timer.cancel();
    return this.#remoting.close();
  }

  #onAnswer(buffer: Buffer, start: number, end: number): void {
    const scan = this.#scan;
    const isScanned = scan.scan(buffer, start, end);
    const { opaque, flag, code } = isScanned ? scan : decodeCommand(buffer.subarray(start, end));
    const waiting = (flag & ANSWER_FLAG) === 0 ? undefined : this.#waiting[opaque];
    if (waiting === undefined) return;
    this.#free(opaque);
    const { type } = waiting.message;
    const isPlain = isScanned && code === 0 && (type === 'NORMAL' || type === 'FIFO');
    const field = isPlain ? scan.find(buffer, 'queueOffset') : -1;
    if (field >= 0) {
      const queueOffset = parseDecimal(buffer, scan.valueStart(field), scan.valueEnd(field));
      waiting.resolve({ queueOffset, logOffset: -1, recallHandle: undefined });
      return;
    }
    try {
      waiting.resolve(decodeAnswer(Buffer.from(buffer.subarray(start, end))));
    } catch (error) {
      waiting.reject(error);
    }
  }

  /** Times out old sends and closes their connection, because the broker may have died silently. */
  #expire(masters: Masters): void {
    this.#tick++;
    for (const waiting of this.#waiting) {
      if (waiting === undefined || this.#tick - waiting.tick <= SLOW_TICKS) continue;
      const { connection, brokerName, tick } = waiting;
      masters.noteFailure(brokerName);
      if (this.#tick - tick <= TIMEOUT_TICKS) continue;
      const reason = `Cannot send to ${brokerName}: no answer within ${TIMEOUT_TICKS * TICK_MS} ms`;
      this.#fail(connection, new NetworkError('TimedOut', reason));
      connection.destroy();
    }
  }

  #free(opaque: number): void {
    this.#waiting[opaque] = undefined;
    this.#freeIds.push(opaque);
  }

  #fail(connection: ClientConnection, error: NetworkError): void {
    for (const [opaque, waiting] of this.#waiting.entries()) {
      if (waiting?.connection !== connection) continue;
      this.#free(opaque);
      waiting.reject(error);
    }
  }
}

function decodeAnswer(frame: Buffer): Stored {
  const answer = decodeCommand(frame);
  if (answer.code !== 0) throw new RemoteRefusal('send the message', answer);
  const { msgId, queueOffset, recallHandle } = brokerRequests.SEND_MESSAGE_V2.response.decode(
    answer.fields,
  );
  return { queueOffset, logOffset: parseOffsetMessageId(msgId).logOffset, recallHandle };
}
