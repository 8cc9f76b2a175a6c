/**
 * The brokers that are alive, by cluster and address: the time of their last heartbeat, the version
 * of their topics, and their connection.
 */
import type { DataVersion } from '../protocol/bodies/mod.ts';

export interface LiveBroker {
  readonly cluster: string;
  readonly brokerName: string;
  readonly brokerAddr: string;
  readonly dataVersion: DataVersion;
  readonly haServerAddr: string;
  readonly filterServers: readonly string[];
  /** The connection of the registration. When it closes, the broker is removed at once. */
  readonly channel: object | undefined;
  readonly timeoutMs: number;
  lastSeenMs: number;
}

export class LiveBrokers {
  readonly #brokers = new Map<string, LiveBroker>();
  readonly #byChannel = new WeakMap<object, Set<LiveBroker>>();

  get size(): number {
    return this.#brokers.size;
  }

  put(broker: LiveBroker): void {
    const { brokerAddr, channel, cluster } = broker;
    this.remove(cluster, brokerAddr);
    this.#brokers.set(keyOf(cluster, brokerAddr), broker);
    if (channel === undefined) return;
    this.#byChannel.set(channel, (this.#byChannel.get(channel) ?? new Set()).add(broker));
  }

  find(cluster: string, brokerAddr: string): LiveBroker | undefined {
    return this.#brokers.get(keyOf(cluster, brokerAddr));
  }

  remove(cluster: string, brokerAddr: string): void {
    const broker = this.find(cluster, brokerAddr);
    if (broker?.channel) this.#byChannel.get(broker.channel)?.delete(broker);
    this.#brokers.delete(keyOf(cluster, brokerAddr));
  }

  touch(cluster: string, brokerAddr: string, nowMs: number): void {
    const broker = this.find(cluster, brokerAddr);
    if (broker !== undefined) broker.lastSeenMs = nowMs;
  }

  expired(nowMs: number): LiveBroker[] {
    return [...this].filter(({ lastSeenMs, timeoutMs }) => lastSeenMs + timeoutMs < nowMs);
  }

  of(channel: object): LiveBroker[] {
    return [...(this.#byChannel.get(channel) ?? [])];
  }

  [Symbol.iterator](): IterableIterator<LiveBroker> {
    return this.#brokers.values();
  }
}

/** The length prefix makes the key unique, whatever characters the names contain. */
function keyOf(cluster: string, brokerAddr: string): string {
  return `${cluster.length} ${cluster} ${brokerAddr}`;
}
