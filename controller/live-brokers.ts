/**
 * Tracks which brokers are alive, from their heartbeats. Brokers send heartbeats to all controllers
 * and each controller keeps its own table, so a new leader has this information at once.
 */
import type { Candidate } from './commands.ts';

export interface Heartbeat extends Candidate {
  readonly brokerName: string;
  readonly address: string;
  readonly confirmOffset: number;
  readonly timeoutMs: number;
}

interface LiveBroker extends Heartbeat {
  readonly lastHeartbeatMs: number;
  /** The connection of the heartbeat. When it closes, the broker counts as dead at once. */
  readonly connection: object;
}

export class LiveBrokers {
  readonly #brokers = new Map<string, LiveBroker>();
  /** Brokers whose connection closed, until their next heartbeat. */
  readonly #disconnected = new Set<string>();

  get size(): number {
    return this.#brokers.size;
  }

  onHeartbeat(heartbeat: Heartbeat, connection: object, nowMs: number): void {
    const key = keyOf(heartbeat.brokerName, heartbeat.brokerId);
    this.#brokers.set(key, { ...heartbeat, connection, lastHeartbeatMs: nowMs });
    this.#disconnected.delete(key);
  }

  /** Removes the brokers whose heartbeat has timed out, and returns them. */
  expire(nowMs: number): readonly Heartbeat[] {
    return this.#remove(({ lastHeartbeatMs, timeoutMs }) => nowMs - lastHeartbeatMs > timeoutMs);
  }

  /** Removes the brokers that used `connection`, and returns them. */
  onDisconnected(connection: object): readonly Heartbeat[] {
    const gone = this.#remove((broker) => broker.connection === connection);
    for (const { brokerId, brokerName } of gone) {
      this.#disconnected.add(keyOf(brokerName, brokerId));
    }
    return gone;
  }

  of(brokerName: string): readonly Heartbeat[] {
    return [...this.#brokers.values()].filter((broker) => broker.brokerName === brokerName);
  }

  idsOf(brokerName: string): number[] {
    return this.of(brokerName).map(({ brokerId }) => brokerId);
  }

  isAlive(brokerName: string, brokerId: number | undefined): boolean {
    return this.#brokers.has(keyOf(brokerName, brokerId));
  }

  /** Whether its connection closed. That is surer than silence, which this controller may cause. */
  hasDisconnected(brokerName: string, brokerId: number | undefined): boolean {
    return this.#disconnected.has(keyOf(brokerName, brokerId));
  }

  #remove(isGone: (broker: LiveBroker) => boolean): LiveBroker[] {
    const gone = [...this.#brokers].filter(([, broker]) => isGone(broker));
    for (const [key] of gone) this.#brokers.delete(key);
    return gone.map(([, broker]) => broker);
  }
}

function keyOf(brokerName: string, brokerId: number | undefined): string {
  return `${brokerName}/${brokerId}`;
}
