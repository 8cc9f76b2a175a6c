/** What the main thread of a container and the thread of a broker tell each other. */

import type { ExitName } from '../../command/mod.ts';
import type { BrokerFacts, Inherited } from '../../container/mod.ts';

export interface ThreadData {
  readonly file: string;
  readonly inherited: Inherited;
  /**
   * Shared memory: `process.hrtime` when the broker last found itself ready; 0 if it is not. A thread
   * that is blocked stops renewing it.
   */
  readonly readyAtNs: BigInt64Array;
  /** Shared memory: how often the broker has looked whether it is ready. */
  readonly beats: Int32Array;
}

export type Order =
  | { readonly kind: 'start'; readonly parts: number }
  | { readonly kind: 'inherit'; readonly changes: Inherited }
  | { readonly kind: 'printMetrics' }
  | { readonly kind: 'close' };

/** Errors lose their class and their members between threads, so they travel like this. */
export interface ThreadFailure {
  readonly kind: 'failed';
  readonly name: string;
  readonly message: string;
  readonly stack: string;
  readonly exit: ExitName;
}

export type Report =
  | { readonly kind: 'opened'; readonly facts: BrokerFacts }
  | { readonly kind: 'started' }
  | { readonly kind: 'metrics'; readonly page: string }
  | ThreadFailure;
