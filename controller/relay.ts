/**
 * Forwards requests to the leader for brokers that cannot reach it. A broker asks for that with the
 * remark `FOR_LEADER`. The remark is not forwarded, so a request makes only one hop.
 *
 * A request keeps the signature of its sender, and this controller adds none. So the leader allows only
 * what it would allow the sender.
 *
 * The relay uses one connection to the leader, and one more for each connection that brings heartbeats.
 */

import { NO_ANSWER, RemotingClient, type Request } from '../network/remoting/mod.ts';
import { type Command, controllerRequests, FOR_LEADER } from '../protocol/mod.ts';
import type { RaftNode } from '../raft/mod.ts';
import { NetworkError, type Runtime } from '../runtime/mod.ts';

type Asked = Request<typeof controllerRequests, keyof typeof controllerRequests>;

const LIMITS = { connectTimeoutMs: 500, callTimeoutMs: 1000, idleMs: 10_000 };

export class Relay {
  readonly #runtime: Runtime;
  readonly #node: RaftNode;
  readonly #clients = new Map<object, RemotingClient>();

  /** `runtime` must not sign requests. */
  constructor(runtime: Runtime, node: RaftNode) {
    this.#runtime = runtime;
    this.#node = node;
  }

  isAsked({ remark }: Command): boolean {
    return remark === FOR_LEADER && !this.#node.isLeader;
  }

  /** Forwards a request, unless `isLate` says that its sender has given up and expects no effect. */
  async ask({ command: { code, fields, body }, connection, name }: Asked, isLate: () => boolean) {
    const client = this.#clientFor(this);
    const leader = this.#node.leader;
    try {
      if (leader) await client.connect(leader.address);
      if (leader && !isLate()) {
        const answer = await client.call(leader.address, { code, fields, body });
        return { ...answer, header: controllerRequests[name].response.decode(answer.fields) };
      }
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
    }
    // The outcome is unknown, so disconnect. A refusal would claim that the request had no effect.
    connection.destroy();
    return NO_ANSWER;
  }

  /** Forwards a heartbeat over a link that closes with `connection`, so the leader sees a crash. */
  passHeartbeat({ code, fields }: Command, connection: object): void {
    const client = this.#clientFor(connection);
    const leader = this.#node.leader;
    if (leader) client.notify(leader.address, { code, fields }).catch(() => undefined);
  }

  /** Closes the clients that were opened for `connections`; by default, all clients. */
  close(connections: Iterable<object> = this.#clients.keys()): void {
    for (const connection of connections) {
      void this.#clients.get(connection)?.close();
      this.#clients.delete(connection);
    }
  }

  #clientFor(owner: object): RemotingClient {
    const client = this.#clients.get(owner) ?? new RemotingClient(this.#runtime, LIMITS);
    this.#clients.set(owner, client);
    return client;
  }
}
