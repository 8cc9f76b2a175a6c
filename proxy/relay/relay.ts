/** Serves remoting clients that use the proxy as their name server, by passing their requests on. */

import {
  answer,
  type Dispatcher,
  heldBytesOf,
  type NoteRefusal,
  type Outgoing,
  type ServerConnection,
} from '../../network/remoting/mod.ts';
import {
  type BodyLimit,
  brokerRequests,
  type Command,
  Failure,
  followsGoAway,
  type RequestRow,
  responseCodeName,
} from '../../protocol/mod.ts';
import { type Clock, formatAddress } from '../../runtime/mod.ts';
import type { ProxyAccess } from '../access.ts';
import { outcomeFor } from '../api/status.ts';
import type { CallLog } from '../call-log.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { ProxyConfig } from '../config.ts';
import { brokerNameOf, relayedRequests } from './requests.ts';
import { type HeartbeatMemory, pollingMsOf, requireForwardable, Session } from './session.ts';

interface RelayParts {
  readonly clock: Clock;
  readonly config: ProxyConfig;
  readonly cluster: Cluster;
  readonly callLog: CallLog;
  readonly noteRefusal: NoteRefusal;
}

/** Maximum number of open requests on one connection. */
const OPEN_REQUESTS_MAX = 4096;
/** The estimated memory of an open request without its body. */
const REQUEST_BYTES = 4096;
/** To use the memory reserve, a connection may hold at most this much, and 1/8 of the free reserve. */
const MODEST_BYTES = 262_144;
/** Long polls have their own memory: this multiple of the memory for other requests. */
const POLL_FACTOR = 2;

const bodyLimitsByCode = new Map(
  Object.values<RequestRow>(brokerRequests).map(({ code, bodyLimit }) => [code, bodyLimit]),
);

export class Relay implements Dispatcher {
  readonly sessions = new Map<ServerConnection, Session>();
  /** `draining`: clients that support `GO_AWAY` get it. `closing`: all clients are refused. */
  state: 'open' | 'draining' | 'closing' = 'open';
  /** Requests that wait for brokers, without long polls. */
  openRequests = 0;
  readonly #parts: RelayParts;
  readonly #access: ProxyAccess | undefined;
  readonly #openBytesMax: number;
  readonly #heartbeatMemory: HeartbeatMemory;
  #openBytes = 0;
  readonly #openBytesByBroker = new Map<string, number>();
  #openPolls = 0;

  constructor(parts: RelayParts, openBytesMax: number, access?: ProxyAccess) {
    this.#access = access;
    this.#openBytesMax = openBytesMax;
    this.#heartbeatMemory = { freeBytes: openBytesMax / 2 };
    this.#parts = parts;
  }

  knows(code: number): boolean {
    return relayedRequests.has(code);
  }

  findBodyLimit(code: number): BodyLimit | undefined {
    return bodyLimitsByCode.get(code);
  }

  dispatch(command: Command, connection: ServerConnection, refusal?: Failure): void {
    const { clock, callLog, cluster } = this.#parts;
    const name = relayedRequests.get(command.code)?.name ?? 'UNKNOWN';
    const startMs = clock.monotonicMs();
    const counted = pollingMsOf(command) === 0 ? 1 : 0;
    this.openRequests += counted;
    this.#openPolls += 1 - counted;
    connection.openRequests++;
    const bytes = heldBytesOf(command) + counted * REQUEST_BYTES;
    this.#count(command, connection, bytes);
    const hasRoom = this.#hasRoom(command, connection);
    // Stop counting a refused request at once, so that many refusals do not keep other requests out.
    if (!hasRoom) this.#count(command, connection, -bytes);
    const served = refusal ? Promise.reject(refusal) : this.#serve(command, connection, hasRoom);
    const answered = served
      .catch((error: unknown) => outcomeFor(cluster.internalErrors, name, error))
      .then((outcome) => {
        this.openRequests -= counted;
        this.#openPolls -= 1 - counted;
        connection.openRequests--;
        if (hasRoom) this.#count(command, connection, -bytes);
        if (outcome !== undefined) answer(command, outcome, connection);
        const code = outcome?.code ? responseCodeName(outcome.code) : 'OK';
        callLog.record(name, startMs, {
          code: connection.closed ? 'CANCELLED' : code,
          reason: outcome?.remark,
          remote: connection.remote,
          client: undefined,
        });
      });
    cluster.internalErrors.watch(name, answered);
  }

  async #serve(
    command: Command,
    connection: ServerConnection,
    hasRoom: boolean,
  ): Promise<Outgoing | undefined> {
    const { cluster, config } = this.#parts;
    const row = connection.serves(command.code) ? relayedRequests.get(command.code) : undefined;
    if (row === undefined) {
      throw new Failure(
        'RequestNotSupported',
        ` request type ${command.code} not supported on this port of the proxy`,
      );
    }
    if (!hasRoom) {
      const remote = formatAddress(connection.remote);
      this.#parts.noteRefusal('relayedRequests', { remote, broker: brokerNameOf(command) });
      throw new Failure('SystemBusy', 'Cannot serve the request now: too many wait for brokers');
    }
    if (this.state !== 'open' && followsGoAway(command)) {
      throw new Failure('GoAway', 'The proxy is stopping: connect again');
    }
    if (this.state === 'closing') throw new Failure('ServiceNotAvailable', 'The proxy is stopping');
    requireForwardable(command);
    const checked = this.#access?.checkRequest(command, connection) ?? command;
    return row.serve({
      cluster,
      config,
      connection,
      command: checked instanceof Promise ? await checked : checked,
      session: this.#sessionOf(connection),
    });
  }

  #count(command: Command, connection: ServerConnection, bytes: number): void {
    if (bytes === 0) return;
    const name = brokerNameOf(command);
    const ofBroker = (this.#openBytesByBroker.get(name) ?? 0) + bytes;
    if (ofBroker === 0) this.#openBytesByBroker.delete(name);
    else this.#openBytesByBroker.set(name, ofBroker);
    this.#openBytes += bytes;
    connection.waitingBodyBytes += bytes;
  }

  /** Whether the request fits. The last quarter of memory is for lightly loaded brokers and clients. */
  #hasMemory(command: Command, { waitingBodyBytes }: ServerConnection): boolean {
    const used = this.#openBytes / this.#openBytesMax;
    if (used <= 3 / 4) return true;
    const ofBroker = this.#openBytesByBroker.get(brokerNameOf(command)) ?? 0;
    if (ofBroker <= this.#openBytesMax / 8) return used <= 1;
    const freeBytes = (7 / 8 - used) * this.#openBytesMax;
    return waitingBodyBytes <= Math.min(MODEST_BYTES, freeBytes / 8);
  }

  #hasRoom(command: Command, connection: ServerConnection): boolean {
    const { openRequests } = connection;
    if (openRequests > OPEN_REQUESTS_MAX || !this.#hasMemory(command, connection)) return false;
    if (pollingMsOf(command) === 0) return true;
    const pollsMax = (POLL_FACTOR * this.#openBytesMax) / REQUEST_BYTES;
    // Connections that use less than their share may use the last quarter of the limit.
    const isModest = openRequests * this.sessions.size <= pollsMax / 2;
    return this.#openPolls <= (isModest ? pollsMax : (pollsMax * 3) / 4);
  }

  #sessionOf(connection: ServerConnection): Session {
    let session = this.sessions.get(connection);
    if (session === undefined) {
      session = new Session(this.#parts.cluster, connection, this.#heartbeatMemory);
      this.sessions.set(connection, session);
      connection.onClose(() => this.sessions.delete(connection));
    }
    return session;
  }
}
