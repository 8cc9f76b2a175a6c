/** The master that a slave follows: finds its replication port, and checks whether it answers. */
import { brokerRequests } from '../../protocol/mod.ts';
import { RemoteRefusal, type RemotingClient } from '../../remoting/mod.ts';
import { type Address, type Clock, parseAddress } from '../../runtime/mod.ts';
import type { ElectedMasterReplication } from '../replication/elected-master.ts';
import { requireExpected } from './controllers.ts';

const PROBE_MS = 500;
const RETRY_MS = 50;

const { EXCHANGE_BROKER_HA_INFO: exchange } = brokerRequests;

export interface FollowedMasterParts {
  readonly clock: Clock;
  readonly brokerName: string;
  readonly client: Pick<RemotingClient, 'disconnect' | 'request'>;
  readonly replication: Pick<ElectedMasterReplication, 'followElected'>;
}

export class FollowedMaster {
  readonly #parts: FollowedMasterParts;
  /** A new object for each election, even if the address is the same. */
  #master: Address | undefined;
  /** The result of the last `probe`. */
  answers = true;

  constructor(parts: FollowedMasterParts) {
    this.#parts = parts;
  }

  /** Where clients reach the master. */
  get address(): Address | undefined {
    return this.#master;
  }

  follow(address: Address | undefined): void {
    const master = address && { ...address };
    this.#master = master;
    this.answers = true;
    this.#parts.replication.followElected(master, undefined);
    if (master !== undefined) void this.#findReplicationPort(master);
  }

  /** Ends the search for the port. */
  stop(): void {
    this.#master &&= { ...this.#master };
  }

  /** A slave that reaches no controller may still reach its master. */
  async probe(): Promise<void> {
    const master = this.#master;
    try {
      const request = { header: {}, timeoutMs: PROBE_MS };
      if (master !== undefined) await this.#parts.client.request(master, exchange, request);
      this.answers = master !== undefined;
    } catch (error) {
      this.answers = requireExpected(error) instanceof RemoteRefusal;
    }
  }

  async #findReplicationPort(master: Address): Promise<void> {
    const { brokerName, client, clock, replication } = this.#parts;
    try {
      const { header } = await client.request(master, exchange, { header: { brokerName } });
      const log = parseAddress(header.masterHaAddress ?? '');
      if (master !== this.#master) return;
      if (log !== undefined) {
        replication.followElected(master, log);
        return;
      }
    } catch (error) {
      // An old DNS record may have led to a broker of another group.
      if (requireExpected(error) instanceof RemoteRefusal) client.disconnect(master);
    }
    clock.after(RETRY_MS, () => {
      if (master === this.#master) void this.#findReplicationPort(master);
    });
  }
}
