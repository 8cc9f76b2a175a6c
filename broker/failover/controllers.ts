/** The client for the controllers: finds their leader and sends requests to it. */
import { brokerNames, brokerReplicas } from '../../protocol/bodies/mod.ts';
import { controllerRequests, responseCodes } from '../../protocol/mod.ts';
import {
  RemoteRefusal,
  type RemotingClient,
  type Reply,
  type TypedRequest,
  type TypedRow,
} from '../../remoting/mod.ts';
import { type Address, formatAddress, NetworkError } from '../../runtime/mod.ts';
import type { FindOthers, Members } from './group-membership.ts';

const ASK_MS = 1000;
/** After this time, a request whose answer was lost can no longer take effect. */
export const UNSURE_MS = 5000;

export class Controllers {
  readonly #client: RemotingClient;
  readonly #steadyClient: RemotingClient;
  readonly #addresses: () => readonly Address[];
  #leader: string | undefined;

  /**
   * `client` closes a connection whose answer is late, and controllers take a broker without
   * connections for dead. So heartbeats also go through `steadyClient`, which asks nothing.
   */
  constructor(
    {
      client,
      steadyClient,
    }: { readonly client: RemotingClient; readonly steadyClient: RemotingClient },
    addresses: () => readonly Address[],
  ) {
    this.#client = client;
    this.#steadyClient = steadyClient;
    this.#addresses = addresses;
  }

  /** Rejects with a `RemoteRefusal`, or with a `NetworkError` if no controller leads. */
  async ask<Q, A>(row: TypedRow<Q, A>, request: TypedRequest<Q>): Promise<Reply<A>> {
    const leader = (this.#leader ??= await this.#findLeader());
    try {
      return await this.#client.request(leader, row, { timeoutMs: ASK_MS, ...request });
    } catch (error) {
      const isOther =
        error instanceof RemoteRefusal && error.code === responseCodes.CONTROLLER_NOT_LEADER;
      // An old DNS record may have led to another controller.
      if (isOther) this.#client.disconnect(leader);
      if (isOther || error instanceof NetworkError) this.#leader = undefined;
      throw error;
    }
  }

  /** The brokers of a group, in sync and not. Rejects like `ask`. */
  async askForMembers(brokerName: string): Promise<Members | undefined> {
    const request = { header: {}, body: brokerNames.encode([brokerName]) };
    const { body } = await this.ask(controllerRequests.CONTROLLER_GET_SYNC_STATE_DATA, request);
    return brokerReplicas.decode(body).replicasInfoTable.get(brokerName);
  }

  /** By address, because the controllers still list the former id of a replaced disk. */
  async findOthers(brokerName: string, ownId: number): ReturnType<FindOthers> {
    const members = await this.askForMembers(brokerName);
    if (members === undefined) return undefined;
    const all = [...members.inSyncReplicas, ...members.notInSyncReplicas];
    return [...Map.groupBy(all, ({ brokerAddress }) => brokerAddress)]
      .filter(([, ids]) => ids.every(({ brokerId }) => brokerId !== ownId))
      .map(([address, ids]) => ({ address, isDead: ids.every(({ alive }) => alive === false) }));
  }

  /** Sends a oneway request to all controllers, so that each knows which brokers are alive. */
  broadcast<Q>(row: TypedRow<Q, unknown>, header: Q): void {
    const fields = row.request.encode(header);
    const addresses = new Set(this.#addresses().map((address) => formatAddress(address)));
    // A controller that has just joined may lead before `controllerAddr` names it.
    if (this.#leader !== undefined) addresses.add(this.#leader);
    for (const address of addresses) {
      for (const client of [this.#client, this.#steadyClient]) {
        client.notify(address, { code: row.code, fields }).catch(() => undefined);
      }
    }
  }

  /** Uses the first answer that names a leader. An isolated controller names none, or is late. */
  async #findLeader(): Promise<string> {
    const { CONTROLLER_GET_METADATA_INFO: row } = controllerRequests;
    const answers = this.#addresses().map(async (address) => {
      const { header } = await this.#client.request(address, row, {
        header: {},
        timeoutMs: ASK_MS,
      });
      if (header.controllerLeaderAddress) return header.controllerLeaderAddress;
      throw new NetworkError(
        'Refused',
        `The controller at ${formatAddress(address)} has no leader`,
      );
    });
    return Promise.any(answers).catch((error: unknown) => {
      const [first] = error instanceof AggregateError ? (error.errors as unknown[]) : [error];
      const reason = first instanceof Error ? first.message : 'controllerAddr names none';
      throw new NetworkError('Refused', `No controller leads: ${reason}`);
    });
  }
}

/** Returns `error` if it is a refusal or a network error; otherwise throws it. */
export function requireExpected(error: unknown): Error {
  if (error instanceof RemoteRefusal || error instanceof NetworkError) return error;
  throw error;
}
