/** What the main thread of a container and the thread of a broker tell each other. */

import type { ExitName } from '../../runtime/command/mod.ts';
import type { BrokerFacts, Inherited } from './server/mod.ts';

export interface ThreadData {
  readonly file: string;
  readonly inherited: Inherited;
  /**
   * In shared memory: the `process.hrtime` of the broker's last successful readiness check, or 0 if it
   * is not ready. A blocked thread stops updating this time.
   */
  readonly readyAtNs: BigInt64Array;
  /** Shared memory: how often the broker has checked whether it is ready. */
  readonly beats: Int32Array;
}

export type Order =
  | { readonly kind: 'start'; readonly parts: number }
  | { readonly kind: 'inherit'; readonly changes: Inherited }
  | { readonly kind: 'printMetrics' }
  | { readonly kind: 'close' };

/** An error as plain data, because errors lose their class and fields when sent between threads. */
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
