/**
 * The path of one client through a load balancer, which leads each new connection to the next broker,
 * dead or alive. As with real clients, a refusal does not end a connection.
 */

import { type Outgoing, RemotingClient, signing } from '../../../network/remoting/mod.ts';
import { brokerRequests, type Command } from '../../../protocol/mod.ts';
import type { Clock, Network } from '../../../runtime/mod.ts';
import type { Cluster } from './cluster.ts';
import { type GroupClient, type Path, TIMEOUTS } from './group-client.ts';

export const GROUP_PORT = 10_913;
/** A master moves no client whose heartbeats are closer than a second. */
export const HEARTBEAT_MS = 1050;

export class BalancedPath implements Path {
  dials = 0;
  /** How often it has left an open connection at a heartbeat. */
  moves = 0;
  readonly #cluster: Cluster;
  readonly #clock: Clock;
  readonly #remoting: RemotingClient;
  readonly #heartbeat: Outgoing;
  #heartbeatDueMs = 0;
  #turn: number;

  constructor(cluster: Cluster, client: GroupClient, clientID: string) {
    const { clock, network, random } = client.runtime;
    const balanced: Network = {
      listen: (...all) => network.listen(...all),
      dial: ({ port }, ...rest) => {
        this.dials++;
        const host = cluster.brokers[this.#turn++ % cluster.size]?.name ?? '';
        return network.dial({ host, port }, ...rest);
      },
    };
    this.#cluster = cluster;
    this.#clock = clock;
    this.#turn = random.below(cluster.members);
    this.#remoting = new RemotingClient(
      signing({ ...client.runtime, network: balanced }, cluster.admin),
      { ...TIMEOUTS, onRequest: (command) => client.onRequest(command) },
    );
    const body = JSON.stringify({ clientID, producerDataSet: [{ groupName: 'senders' }] });
    this.#heartbeat = { code: brokerRequests.HEART_BEAT.code, body: Buffer.from(body) };
  }

  /** Heartbeats go with requests, so that each move meets one. */
  call(_broker: string, request: Outgoing): Promise<Command> {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#heartbeatDueMs) {
      this.#heartbeatDueMs = nowMs + HEARTBEAT_MS;
      this.#beat().catch(() => undefined);
    }
    return this.#remoting.call(this.#address, request);
  }

  notify(_broker: string, request: Outgoing): Promise<void> {
    return this.#remoting.notify(this.#address, request);
  }

  /** The next connection leads to the broker with this index. */
  restartAt(index: number): void {
    this.#remoting.disconnect(this.#address);
    this.#turn = index;
    this.#heartbeatDueMs = 0;
  }

  /** Each site has its own load balancer, and routes name that of the primary. */
  get #address(): string {
    return `balancer-${this.#cluster.machines[0]?.name}:${GROUP_PORT}`;
  }

  async #beat(): Promise<void> {
    const connection = await this.#remoting.connect(this.#address);
    const { dials } = this;
    await this.#remoting.call(this.#address, this.#heartbeat);
    if (this.dials > dials && !connection.closed) this.moves++;
  }
}
