/** A connection to one of the proxies. After a failure, the next call goes to another proxy. */
import { type Address, parseAddress, sleep } from '../../runtime/mod.ts';
import type { Access, ConsumingClient } from './client.ts';

interface Client {
  readonly isGone: boolean;
  /** Ends the open calls. */
  close(): void;
}

const RETRY_MS = 1000;

export class ProxyLink<C extends Client> {
  readonly #access: Access;
  readonly #connect: (address: Address) => Promise<C>;
  #client: C | undefined;
  #turn: number;

  constructor(access: Access, connect: (address: Address) => Promise<C>) {
    this.#access = access;
    this.#connect = connect;
    this.#turn = access.runtime.random.below(2 ** 16);
  }

  /** One call at a time. Rejects if no connection can be made. */
  async use<T>(timeoutMs: number, call: (client: C) => Promise<T>): Promise<T> {
    const client = this.#client?.isGone === false ? this.#client : await this.#connectNext();
    const timer = this.#access.runtime.clock.after(timeoutMs, () => client.close());
    try {
      return await call(client);
    } finally {
      timer.cancel();
    }
  }

  close(): void {
    this.#client?.close();
  }

  /**
   * Calls `receive` until the consumer is closed. It resolves with whether the proxy has answered.
   * Resolves after the first answer.
   */
  async keepReceiving(receive: () => Promise<boolean>): Promise<ConsumingClient> {
    const first = Promise.withResolvers<void>();
    const state = { isClosed: false };
    const run = async (): Promise<void> => {
      while (!state.isClosed) {
        if (await receive().catch(() => false)) first.resolve();
        else await sleep(this.#access.runtime.clock, RETRY_MS);
      }
      this.close();
    };
    const running = run();
    await first.promise;
    return {
      close() {
        state.isClosed = true;
        return running;
      },
    };
  }

  async #connectNext(): Promise<C> {
    const { proxies = [] } = this.#access;
    const address = parseAddress(proxies[this.#turn++ % proxies.length] ?? '');
    if (address === undefined) throw new Error('Cannot use gRPC or HTTP: there is no proxy');
    this.close();
    this.#client = await this.#connect(address);
    return this.#client;
  }
}
