/**
 * Keeps a list of name servers up to date from a source that can fail, such as DNS or an address
 * server. After a failure the last list stays in use, because its name servers may well be alive.
 */
import {
  type Address,
  formatAddress,
  NetworkError,
  type Runtime,
  SampledWarning,
  type Timer,
} from '../../../runtime/mod.ts';

/** The pause between attempts, until the first list of name servers has been found. */
const RETRY_MS = 1000;

export interface NameServerSource {
  readonly periodMs: number;
  /** Rejects with a `NetworkError`. */
  readonly find: () => Promise<readonly Address[]>;
}

export class NameServerWatch {
  readonly #runtime: Runtime;
  readonly #source: NameServerSource;
  readonly #onChange: (addresses: readonly Address[]) => void;
  readonly #warning: SampledWarning;
  #known: string | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(
    runtime: Runtime,
    source: NameServerSource,
    onChange: (addresses: readonly Address[]) => void,
  ) {
    this.#runtime = runtime;
    this.#source = source;
    this.#onChange = onChange;
    this.#warning = new SampledWarning(runtime, 'Cannot find the name servers');
    void this.#ask();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #ask(): Promise<void> {
    const { find, periodMs } = this.#source;
    const found = await find().catch((error: unknown) => {
      if (!(error instanceof NetworkError)) throw error;
      this.#warning.raise({ reason: error.message, goesOnWith: this.#known });
    });
    if (this.#isStopped) return;
    if (found !== undefined) this.#take(found);
    const pauseMs = this.#known === undefined ? Math.min(RETRY_MS, periodMs) : periodMs;
    this.#timer = this.#runtime.clock.after(pauseMs, () => void this.#ask());
  }

  #take(addresses: readonly Address[]): void {
    const nameServers = addresses.map(formatAddress).sort().join(';');
    if (nameServers === this.#known) return;
    this.#known = nameServers;
    this.#runtime.log.info('Found name servers', { nameServers });
    this.#onChange(addresses);
  }
}

/**
 * Returns a function that resolves these host names to all their addresses. If one lookup fails, that
 * name keeps its earlier addresses. The function fails only if all lookups fail.
 */
export function lookUpAll(
  { network }: Runtime,
  names: readonly Address[],
): NameServerSource['find'] {
  const known = new Map<Address, Address[]>();
  return async () => {
    const lookups = names.map(async (name) => {
      const hosts = (await network.lookUp?.(name.host)) ?? [name.host];
      known.set(
        name,
        hosts.map((host) => ({ host, port: name.port })),
      );
    });
    const failed = (await Promise.allSettled(lookups)).filter((one) => one.status === 'rejected');
    if (failed.length === names.length && failed[0] !== undefined) throw failed[0].reason;
    return [...known.values()].flat();
  };
}
