/**
 * Finds the master of each broker group, and retries calls while a group changes its master. The master
 * may be at the other site. A group's "reader" is its master, or else its slave with the lowest id.
 */

import { type NameServerClient, RemoteRefusal } from '../../network/remoting/mod.ts';
import { clusterInfo, servingBrokers } from '../../protocol/bodies/mod.ts';
import { Failure, MASTER_ID, nameServerRequests, responseCodes } from '../../protocol/mod.ts';
import { type Clock, NetworkError, sleep } from '../../runtime/mod.ts';
import { quoted } from '../api/status.ts';
import { Cache } from './cache.ts';
import type { OpenBrokers } from './open-brokers.ts';

const ALL = '';
const REFRESH_MS = 5000;
/** How long sends avoid a broker after it has failed. */
const AVOID_MS = 5000;
/** How long sends avoid a broker after a timeout. Another try could use up a client's deadline. */
const AVOID_SILENT_MS = 30_000;
const RETRY_PAUSE_MS = 100;
/** How long a call is repeated after its first failure. Clients wait three seconds by default. */
const RETRY_MS_MAX = 2500;

const UNAVAILABLE: ReadonlySet<number> = new Set([
  responseCodes.SERVICE_NOT_AVAILABLE,
  responseCodes.GO_AWAY,
  // A former master answers this to requests that need the master.
  responseCodes.SLAVE_NOT_AVAILABLE,
]);

/** Whether the same call may succeed with another master. */
export function isUnavailable(error: unknown): boolean {
  if (error instanceof NetworkError) return true;
  return (
    (error instanceof RemoteRefusal || error instanceof Failure) && UNAVAILABLE.has(error.code)
  );
}

export function noBroker(): Failure {
  return new Failure('ServiceNotAvailable', 'Cannot reach a broker: the name servers know none');
}

/** The client's call on whose behalf a broker is called. */
export interface Caller {
  readonly deadlineMs: number;
  readonly call: { readonly isOpen: boolean };
}

export type Wanted = 'master' | 'reader';

const NO_CALLER: Caller = { deadlineMs: Infinity, call: { isOpen: true } };

export class Masters {
  /** Called for each call that the network has failed. */
  readonly #onUnreachable: (brokerName: string) => void;
  readonly #clock: Clock;
  readonly #addresses: Cache<ReadonlyMap<string, string>>;
  /** The slave that serves reads, for each group without a master. */
  readonly #slaves = new Map<string, string>();
  readonly #avoidedUntilMs = new Map<string, number>();
  /** If set, only these brokers are called. */
  readonly #open: OpenBrokers | undefined;

  constructor(
    clock: Clock,
    nameServers: NameServerClient,
    onUnreachable: (brokerName: string) => void,
    open?: OpenBrokers,
  ) {
    this.#onUnreachable = onUnreachable;
    this.#open = open;
    this.#clock = clock;
    this.#addresses = new Cache(clock, REFRESH_MS, async (_, previous) => {
      const request = { header: {}, what: 'list the brokers' };
      const { body } = await nameServers.request(
        nameServerRequests.GET_BROKER_CLUSTER_INFO,
        request,
      );
      // Keep the known masters that still work, because a name server that just started knows none yet.
      const addresses = new Map([...(previous ?? [])].filter(([name]) => !this.hasFailed(name)));
      this.#slaves.clear();
      for (const [name, brokerAddrs] of servingBrokers(clusterInfo.decode(body))) {
        const address = brokerAddrs.get(MASTER_ID);
        if (address === undefined) {
          const slave = brokerAddrs.get(Math.min(...brokerAddrs.keys()));
          if (slave !== undefined) this.#slaves.set(name, slave);
          continue;
        }
        if (address !== previous?.get(name)) this.#avoidedUntilMs.delete(name);
        addresses.set(name, address);
      }
      return addresses;
    });
  }

  async names(): Promise<string[]> {
    const masters = await this.#addresses.fresh(ALL);
    return [...new Set([...masters.keys(), ...this.#slaves.keys()])].sort();
  }

  /** Returns the master's cached address, or undefined if a server must be asked first. */
  findAddress(brokerName: string): string | undefined {
    const address = this.#findMaster(brokerName);
    return address !== undefined && this.#open?.has(address) === false ? undefined : address;
  }

  async requireAddress(brokerName: string, wanted: Wanted = 'master'): Promise<string> {
    const master =
      this.#findMaster(brokerName) ?? (await this.#addresses.fresh(ALL)).get(brokerName);
    const slave = wanted === 'reader' ? this.#slaves.get(brokerName) : undefined;
    // `master` may be outdated: a master that has left the routes stays cached until a call fails.
    const address = this.hasFailed(brokerName) ? (slave ?? master) : (master ?? slave);
    if (address === undefined) {
      throw new Failure(
        'ServiceNotAvailable',
        `Cannot reach broker ${quoted(brokerName)}: the name servers know no master of this name`,
      );
    }
    if (this.#open?.has(address) === false) {
      await this.#open.require(address).catch((error: unknown) => {
        if (isUnavailable(error)) this.noteFailure(brokerName, error);
        throw error;
      });
    }
    return address;
  }

  #findMaster(brokerName: string): string | undefined {
    return this.hasFailed(brokerName) ? undefined : this.#addresses.find(ALL)?.get(brokerName);
  }

  hasFailed(brokerName: string): boolean {
    const untilMs = this.#avoidedUntilMs.get(brokerName);
    return untilMs !== undefined && this.#clock.monotonicMs() < untilMs;
  }

  noteFailure(brokerName: string, error?: unknown): void {
    const avoided = this.#avoidedUntilMs;
    for (const name of avoided.keys()) if (!this.hasFailed(name)) avoided.delete(name);
    const isSilent = error instanceof NetworkError && error.code === 'TimedOut';
    const untilMs = this.#clock.monotonicMs() + (isSilent ? AVOID_SILENT_MS : AVOID_MS);
    avoided.set(brokerName, Math.max(untilMs, avoided.get(brokerName) ?? untilMs));
    if (error instanceof NetworkError) this.#onUnreachable(brokerName);
  }

  async callOnce<T>(
    brokerName: string,
    call: (address: string) => Promise<T>,
    wanted: Wanted = 'master',
    caller = NO_CALLER,
  ): Promise<T> {
    const address = this.findAddress(brokerName) ?? (await this.requireAddress(brokerName, wanted));
    try {
      return await call(address);
    } catch (error) {
      // The proxy cancels a call by closing the connection. That does not count as a broker failure.
      if (caller.call.isOpen && isUnavailable(error)) this.noteFailure(brokerName, error);
      throw error;
    }
  }

  async call<T>(
    brokerName: string,
    call: (address: string) => Promise<T>,
    wanted: Wanted = 'master',
    caller = NO_CALLER,
  ): Promise<T> {
    for (let failedMs: number | undefined; ;) {
      try {
        return await this.callOnce(brokerName, call, wanted, caller);
      } catch (error) {
        failedMs ??= this.#clock.monotonicMs();
        if (!isUnavailable(error) || !(await this.pause(failedMs, caller))) throw error;
      }
    }
  }

  /** Waits before the next attempt. Returns false if no time is left, or the call was cancelled. */
  async pause(firstFailureMs: number, { call, deadlineMs }: Caller): Promise<boolean> {
    const endMs = Math.min(deadlineMs - RETRY_PAUSE_MS, firstFailureMs + RETRY_MS_MAX);
    if (this.#clock.monotonicMs() + RETRY_PAUSE_MS > endMs) return false;
    await sleep(this.#clock, RETRY_PAUSE_MS);
    return call.isOpen;
  }

  /** Calls the readers of these groups one after the other, until one succeeds. */
  async callAny<T>(
    brokerNames: readonly string[],
    call: (address: string) => Promise<T>,
  ): Promise<T> {
    let failure: unknown = noBroker();
    const rank = (name: string): number => Number(this.hasFailed(name));
    for (const name of brokerNames.toSorted((one, other) => rank(one) - rank(other))) {
      try {
        return await this.callOnce(name, call, 'reader');
      } catch (error) {
        if (!isUnavailable(error) && !(error instanceof RemoteRefusal)) throw error;
        failure = error;
      }
    }
    throw failure;
  }
}
