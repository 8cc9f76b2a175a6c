/**
 * Keeps a proxy from opening a secured cluster by omission. In RocketMQ's guide only the proxy checks
 * users, so a proxy that has missed its file would serve everybody. A proxy whose settings do not name
 * authentication therefore calls only brokers that have said that they are not secured.
 */

import type { RemotingClient } from '../../network/remoting/mod.ts';
import { userList } from '../../protocol/bodies/mod.ts';
import { brokerRequests, Failure, responseCodes } from '../../protocol/mod.ts';
import { type Runtime, SampledWarning } from '../../runtime/mod.ts';
import { Cache } from './cache.ts';

const REFRESH_MS = 5000;
const TIMEOUT_MS = 1200;
/** `NO_PERMISSION` comes from a broker that checks users. RocketMQ without users answers the others. */
const OUTCOMES = [
  responseCodes.NO_PERMISSION,
  responseCodes.SYSTEM_ERROR,
  responseCodes.REQUEST_CODE_NOT_SUPPORTED,
];
const REMEDY =
  'Check that the proxy reads its rmq-proxy.json, and set authenticationEnabled=true. To serve everybody, write authenticationEnabled=false';

export class OpenBrokers {
  /** By address. */
  readonly #areOpen: Cache<boolean>;
  readonly #refusals: SampledWarning;

  constructor(runtime: Runtime, remoting: RemotingClient) {
    this.#areOpen = new Cache(runtime.clock, REFRESH_MS, (address) => isOpen(remoting, address));
    this.#refusals = new SampledWarning(runtime, 'Refuses all clients of a broker that has users');
  }

  /** Whether the broker was open a moment ago. If not, `require` decides. */
  has(address: string): boolean {
    return this.#areOpen.find(address) === true;
  }

  async require(address: string): Promise<void> {
    if (await this.#areOpen.require(address)) return;
    this.#refusals.raise({ broker: address, remedy: REMEDY });
    throw new Failure(
      'NoPermission',
      `Cannot serve everybody: the brokers have users, but the settings of this proxy do not name authentication. ${REMEDY}`,
    );
  }
}

async function isOpen(remoting: RemotingClient, address: string): Promise<boolean> {
  const { body, code, header } = await remoting.request(address, brokerRequests.AUTH_LIST_USER, {
    what: 'ask whether a broker has users',
    header: { asksIfSecured: true },
    outcomes: OUTCOMES,
    timeoutMs: TIMEOUT_MS,
  });
  if (code !== responseCodes.SUCCESS) return code !== responseCodes.NO_PERMISSION;
  // RocketMQ lists its users instead.
  return !(header.isSecured ?? (body.length > 0 && userList.decode(body).length > 0));
}
