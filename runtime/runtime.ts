/**
 * The outside world, as one interface.
 *
 * A node reaches time, randomness, the network and the disk only through a `Runtime`. Production
 * passes `runtime/node`; tests pass `simulation`, which runs a whole cluster in one process from
 * one seed. The interface is designed for the hot path: bytes arrive by callback as borrowed views,
 * writes are sent once per turn, files take positioned writes, and nothing on that path makes a
 * promise or an object per message. Bottom layer: imports nothing.
 */

import type { Clock } from './clock.ts';
import { type InternalErrors } from './containment.ts';
import type { Disk } from './disk.ts';
import type { Log } from './log.ts';
import type { Network } from './network.ts';
import type { Random } from './random.ts';
import type { SecondThread } from './second-thread.ts';

export interface Runtime {
  readonly clock: Clock;
  readonly random: Random;
  readonly network: Network;
  readonly disk: Disk;
  readonly log: Log;
  readonly internalErrors: InternalErrors;
  /** Absent if there is only one core. */
  readonly secondThread?: SecondThread | undefined;
}
