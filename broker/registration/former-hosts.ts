/**
 * A name server may get the former IP address of another name server while DNS still has the old
 * record. Two host names then lead to one name server, and the moved name server never hears of this
 * broker. So this file resolves both names again, one at a time, and closes a connection to a former
 * address.
 */
import type { RemotingClient } from '../../remoting/mod.ts';
import { formatAddress, NetworkError, type Runtime } from '../../runtime/mod.ts';
import type { NameServerLink } from './name-server-link.ts';

export class FormerHosts {
  readonly #runtime: Runtime;
  readonly #client: RemotingClient;
  #isBusy = false;

  constructor(runtime: Runtime, client: RemotingClient) {
    this.#runtime = runtime;
    this.#client = client;
  }

  check(links: Iterable<NameServerLink>): void {
    const byRemote = Map.groupBy(links, ({ address }) => {
      const remote = this.#client.findRemote(address);
      return remote && formatAddress(remote);
    });
    const shared = [...byRemote].filter(([remote, { length }]) => remote && length > 1);
    if (this.#isBusy || shared.length === 0) return;
    this.#isBusy = true;
    const leaving = this.#leave(shared).finally(() => (this.#isBusy = false));
    this.#runtime.internalErrors.watch('look up the name servers', leaving);
  }

  async #leave(shared: readonly [string | undefined, NameServerLink[]][]): Promise<void> {
    for (const [remote, links] of shared) {
      for (const { address } of links) {
        const hosts = await this.#runtime.network.lookUp?.(address.host).catch(withoutAnswer);
        const hasMoved = hosts?.every((host) => formatAddress({ ...address, host }) !== remote);
        if (hasMoved !== true) continue;
        this.#client.disconnect(address);
        // Register again: a name server drops a broker when the broker's connection closes.
        for (const link of links) link.refresh();
      }
    }
  }
}

function withoutAnswer(error: unknown): undefined {
  if (!(error instanceof NetworkError)) throw error;
}
