/**
 * Closes connections to former IP addresses of name servers. Name server A may get the former address
 * of name server B while DNS still has B's old record. Both host names then lead to A, and B never
 * hears of this broker. When two host names lead to one address, this file resolves them again, one at
 * a time.
 */
import type { RemotingClient } from '../../../network/remoting/mod.ts';
import { formatAddress, NetworkError, type Runtime } from '../../../runtime/mod.ts';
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
