/**
 * The broker connections for one connection of a remoting client. To a broker they look like the client
 * itself. So the proxy needs no state for groups, locks and transaction checks.
 */

import {
  answer,
  type ClientConnection,
  heldBytesOf,
  type RemotingClient,
  type ServerConnection,
  type SilenceWatch,
} from '../../network/remoting/mod.ts';
import { heartbeatData } from '../../protocol/bodies/mod.ts';
import { type Command, Failure, isOneway, languageName, versionName } from '../../protocol/mod.ts';
import { type InternalErrors } from '../../runtime/mod.ts';
import { outcomeFor } from '../api/status.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { ClientLabels } from '../metrics.ts';

/** How long a broker or client may take to answer, in addition to any polling time. */
const ANSWER_MS_MAX = 10_000;
const POLLING_MS_MAX = 120_000;
/** While the client has more unsent bytes than this, the proxy reads no large answers from brokers. */
const UNSENT_BYTES_MAX = 1_048_576;
const KEY_LENGTH_MAX = 255;
const KEPT_HEARTBEAT_BYTES_MAX = 65_536;
/** Smaller heartbeats are not counted, because the limit on connections bounds their memory. */
const COUNTED_HEARTBEAT_BYTES_MIN = 2048;

export interface HeartbeatMemory {
  freeBytes: number;
}

export class Session {
  /** The labels for metrics. Undefined before the first heartbeat. */
  labels: ClientLabels | undefined;
  readonly #client: ServerConnection;
  readonly #remoting: RemotingClient;
  readonly #silenceWatch: SilenceWatch;
  readonly #memory: HeartbeatMemory;
  readonly #internalErrors: InternalErrors;
  #heartbeat: Command | undefined;
  #countedBytes = 0;

  constructor(cluster: Cluster, client: ServerConnection, memory: HeartbeatMemory) {
    this.#memory = memory;
    this.#internalErrors = cluster.internalErrors;
    this.#client = client;
    this.#silenceWatch = cluster.silenceWatch;
    this.#remoting = cluster.newRemotingOfClient({
      kind: 'remoting',
      mayRead: () => client.waitingBytes <= UNSENT_BYTES_MAX,
      onRequest: (command, broker) => this.#askClient(command, broker),
      // Resend the heartbeat on each new connection. A new master needs it, and the client does not
      // know that the master has changed.
      onConnected: (address) => {
        if (this.#heartbeat !== undefined) {
          cluster.inBackground('a heartbeat', this.#remoting.notify(address, this.#heartbeat));
        }
      },
    });
    client.onClose(() => {
      this.forgetHeartbeat();
      void this.#remoting.close();
    });
  }

  noteHeartbeat(command: Command): void {
    const isConsumer = heartbeatData.decode(command.body).consumerDataSet.length > 0;
    this.#keep(command);
    this.labels = {
      protocol: 'remoting',
      type: isConsumer ? 'consumer' : 'producer',
      language: languageName(command.language).toLowerCase(),
      version: versionName(command.version).replace(/^V/, '').replaceAll('_', '.'),
    };
  }

  forgetHeartbeat(): void {
    this.#heartbeat = undefined;
    this.#memory.freeBytes += this.#countedBytes;
    this.#countedBytes = 0;
  }

  async forward(address: string, command: Command): Promise<Command | undefined> {
    if (isOneway(command)) {
      await this.#remoting.notify(address, command);
      return undefined;
    }
    const pollingMs = pollingMsOf(command);
    return this.#remoting.call(address, command, {
      timeoutMs: pollingMs + ANSWER_MS_MAX,
      silenceWatch: pollingMs > 0 ? this.#silenceWatch : undefined,
    });
  }

  /** Keeps the heartbeat for a new master. If it does not fit, that master must wait for the next. */
  #keep(command: Command): void {
    this.forgetHeartbeat();
    const held = heldBytesOf(command);
    const bytes = held < COUNTED_HEARTBEAT_BYTES_MIN ? 0 : held;
    if (bytes > Math.min(KEPT_HEARTBEAT_BYTES_MAX, this.#memory.freeBytes)) return;
    this.#countedBytes = bytes;
    this.#memory.freeBytes -= bytes;
    // Copy the body, because it is part of a buffer pool and would keep the whole pool alive.
    this.#heartbeat = { ...command, body: Buffer.alloc(command.body.length, command.body) };
  }

  #askClient(command: Command, broker: ClientConnection): void {
    if (isOneway(command)) {
      this.#client.notify(command);
      return;
    }
    const answered = this.#client
      .call(command, ANSWER_MS_MAX)
      .catch((error: unknown) => outcomeFor(this.#internalErrors, 'a request of a broker', error))
      .then((outcome) => answer(command, outcome, broker));
    this.#internalErrors.watch('a request of a broker', answered);
  }
}

/** Refuses a long name of a field. It may grow when it is encoded again, and must fit 16 bits. */
export function requireForwardable({ fields }: Command): void {
  if (Object.keys(fields).every((key) => key.length <= KEY_LENGTH_MAX)) return;
  throw new Failure(
    'MalformedRequest',
    `Cannot pass the header on: expected at most ${KEY_LENGTH_MAX} characters in the name of a field`,
  );
}

export function pollingMsOf({ fields }: Command): number {
  const askedMs = Number(fields['suspendTimeoutMillis'] ?? fields['pollTime']) || 0;
  return Math.max(0, Math.min(askedMs, POLLING_MS_MAX));
}
