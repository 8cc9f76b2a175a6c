/** A row of `features.ts`: something that one broker leaves in a store for the next one. */
import type { BrokerPlace } from '../../processes/broker-process.ts';
import type { Wire } from '../../processes/wire.ts';

/** One broker's turn with the store. */
export interface Stay {
  readonly wire: Wire;
  readonly address: string;
  readonly isJava: boolean;
  /** Differs from stay to stay, and from feature to feature: for names of topics and groups. */
  readonly name: string;
}

export interface Feature {
  readonly name: string;
  /** RocketMQ 5.3.3 lacks it. */
  readonly isNewer?: true;
  /** RocketMQ can take it over only after Gantry has stopped, not after a kill. */
  readonly needsStop?: true;
  /** For all brokers from the first that leaves it. */
  readonly options?: BrokerPlace['options'];
  /**
   * Fills the store, and returns the check that the next broker must pass. The broker is then stopped
   * or killed at once. All features work at the same time.
   */
  leave(stay: Stay): Promise<(next: Stay) => Promise<void>>;
}
