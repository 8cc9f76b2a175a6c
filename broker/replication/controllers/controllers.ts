/**
 * The client for the controllers: finds their leader and sends requests to it. While the leader does
 * not answer this broker, the other controllers relay requests and heartbeats to the leader.
 */

import {
  RemoteRefusal,
  type RemotingClient,
  type Reply,
  type TypedRequest,
  type TypedRow,
} from '../../../network/remoting/mod.ts';
import { brokerNames, brokerReplicas } from '../../../protocol/bodies/mod.ts';
import { controllerRequests, FOR_LEADER, responseCodes } from '../../../protocol/mod.ts';
import { formatAddress, NetworkError } from '../../../runtime/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { Lifetime } from '../member.ts';
import { requireExpected } from '../other-members.ts';

const ASK_MS = 1000;
/** After this time, a request whose answer was lost can no longer take effect. */
export const UNSURE_MS = 5000;

interface Route {
  readonly address: string;
  /** Set if `address` is a controller that relays requests to the leader. */
  readonly remark?: typeof FOR_LEADER;
}

interface ControllerParts {
  readonly config: BrokerConfig;
  readonly client: RemotingClient;
  readonly lifetime: Pick<Lifetime, 'createClient'>;
}

export class Controllers {
  readonly #client: RemotingClient;
  readonly #steady: RemotingClient;
  readonly #config: BrokerConfig;
  #route: Route | undefined;
  /** The controllers that did not answer. Cleared when the leader answers without a relay. */
  readonly #failed = new Set<string>();
  readonly #canFence = new Map<string, boolean>();

  /**
   * Heartbeats also go through `#steady`, a second client that never waits for an answer. `#client`
   * closes its connection if an answer is late, and the controllers would then consider the broker
   * dead.
   */
  constructor(parts: ControllerParts) {
    this.#client = parts.client;
    this.#steady = parts.lifetime.createClient();
    this.#config = parts.config;
  }

  /** Rejects with a `RemoteRefusal`, or with a `NetworkError` if no controller leads. */
  async ask<Q, A>(row: TypedRow<Q, A>, request: TypedRequest<Q>): Promise<Reply<A>> {
    const { address, remark } = (this.#route ??= await this.#findRoute());
    if (remark !== undefined) this.#returnToLeader(address).catch(requireExpected);
    try {
      const options = { timeoutMs: ASK_MS, remark, ...request };
      const reply = await this.#client.request(address, row, options);
      if (remark === undefined) this.#failed.clear();
      return reply;
    } catch (error) {
      const isOther = isRefusal(error, 'CONTROLLER_NOT_LEADER');
      // An old DNS record may have led to the wrong controller, so connect again.
      if (isOther) this.#client.disconnect(address);
      if (error instanceof NetworkError) this.#failed.add(address);
      if (isOther || error instanceof NetworkError) this.#route = undefined;
      throw error;
    }
  }

  /**
   * Whether all controllers can safely elect a master while in-sync replicas lag (`laggingMax`). This
   * ability is called *fencing* here. All must have it, because any of them may run the next election.
   */
  get canAllFence(): boolean {
    return this.#config.controllerAddr.every((it) => this.#canFence.get(formatAddress(it)));
  }

  /** Keeps `canAllFence` current while controllers change between RocketMQ and Gantry. */
  checkVersions(): void {
    for (const address of this.#config.controllerAddr.map((it) => formatAddress(it))) {
      this.#askWho(address).catch((error: unknown) => {
        requireExpected(error);
        // Assume that a controller which has never answered can fence, so that sends are not slowed. If
        // the controller is RocketMQ's, the replicas warn it about their lag (`controller-registration.ts`).
        if (!this.#canFence.has(address)) this.#canFence.set(address, true);
      });
    }
  }

  async askForMembers() {
    const request = { header: {}, body: brokerNames.encode([this.#config.brokerName]) };
    const { body } = await this.ask(controllerRequests.CONTROLLER_GET_SYNC_STATE_DATA, request);
    return brokerReplicas.decode(body).replicasInfoTable.get(this.#config.brokerName);
  }

  /** Sends a oneway request to all controllers, so that each knows which brokers are alive. */
  broadcast<Q>(row: TypedRow<Q, unknown>, header: Q): void {
    const fields = row.request.encode(header);
    const addresses = new Set(this.#config.controllerAddr.map((address) => formatAddress(address)));
    // Include the leader: a new controller can become leader before `controllerAddr` lists it.
    if (this.#route !== undefined) addresses.add(this.#route.address);
    const remark = this.#failed.size > 0 ? FOR_LEADER : this.#route?.remark;
    for (const address of addresses) {
      for (const client of [this.#client, this.#steady]) {
        client.notify(address, { code: row.code, fields, remark }).catch(() => undefined);
      }
    }
  }

  /** Finds the leader. Asks all controllers, because an isolated controller does not know it. */
  async #findRoute(): Promise<Route> {
    const answers = this.#config.controllerAddr.map(async (controller): Promise<Route> => {
      const address = formatAddress(controller);
      const { controllerLeaderAddress: leader, isLeader, passesOn } = await this.#askWho(address);
      if (!leader) throw new NetworkError('Refused', `The controller at ${address} has no leader`);
      if (isLeader === true || !this.#failed.has(leader)) return { address: leader };
      if (passesOn === true && !this.#failed.has(address)) return { address, remark: FOR_LEADER };
      throw new NetworkError('Refused', `The controller at ${leader} does not answer`);
    });
    return Promise.any(answers).catch(({ errors }: { errors: Error[] }) => {
      this.#failed.clear();
      const reason = errors[0]?.message ?? 'controllerAddr names none';
      throw new NetworkError('Refused', `No controller leads: ${reason}`);
    });
  }

  async #returnToLeader(relay: string): Promise<void> {
    const { controllerLeaderAddress: address } = await this.#askWho(relay);
    if (address && (await this.#askWho(address)).isLeader === true) this.#route = { address };
  }

  async #askWho(address: string) {
    const { CONTROLLER_GET_METADATA_INFO: row } = controllerRequests;
    const { header } = await this.#client.request(address, row, { header: {}, timeoutMs: ASK_MS });
    this.#canFence.set(address, header.canFence === true);
    return header;
  }
}

export function isRefusal(error: unknown, ...names: (keyof typeof responseCodes)[]): boolean {
  return error instanceof RemoteRefusal && names.some((name) => responseCodes[name] === error.code);
}
