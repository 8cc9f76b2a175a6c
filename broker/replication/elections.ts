/**
 * The part that chooses the master: `configured-roles.ts`, `controllers/elections.ts` or
 * `dledger/elections.ts`. It passes election results and ticks to the driver.
 */

import type { Handlers, RemotingServer, ServerParts } from '../../network/remoting/mod.ts';
import type { brokerRequests } from '../../protocol/mod.ts';
import type { LogLoss } from '../clients/lost-offsets/loss-watch.ts';
import type { ElectionResult, Facts } from './core-events.ts';
import type { diskCounter, Others } from './other-members.ts';

/** Opens an additional server that uses the broker's TLS settings and access check. */
export type OpenPort = (
  port: number,
  parts: Pick<ServerParts, 'dispatcher' | 'onClosed'>,
) => Promise<RemotingServer>;

export type GroupHandlers = Partial<Handlers<typeof brokerRequests>>;

export interface Elections extends Pick<Facts, 'contact' | 'peers' | 'quorum'> {
  /** The broker id to use as the slave of an elected master; 0 until the id is assigned. */
  readonly ownId: number;
  /** Handlers that the elections provide. They replace those of `replication-handlers.ts`. */
  readonly handlers: GroupHandlers;
  /** A master with a configured role reports the next three fields to its slaves. */
  readonly isSync?: boolean;
  readonly mayLackTail?: boolean;
  readonly startMs?: number;
  /** Whether a configured master has fewer slaves than a message needs, so that waiting is useless. */
  readonly lacksSlaves?: boolean;
  /** With configured roles: the last start that may have lost messages which consumers had read. */
  readonly lossAtStart?: LogLoss | undefined;
  readonly term?: number;
  /** Whether a repair must wait for members whose addresses `findOthers` does not know yet. */
  readonly awaitsMembers?: boolean;
  /** Asks the other brokers how full their disks are. Used by an elected master. */
  readonly countDisks?: ReturnType<typeof diskCounter>;
  /** Opens the ports that elections need. Called before `start`. Rejects with a `NetworkError`. */
  listen?(open: OpenPort): Promise<void>;
  start(): void;
  findOthers(): Promise<Others>;
  /** Asks the controllers for the state of the group now. */
  refresh?(): void;
  /** Asks for the election of `successor`, or of any other broker if no successor is given. */
  elect(successor?: number): Promise<ElectionResult>;
  /** Whether this broker should take the backups of its group. */
  isChosenForBackups(): Promise<boolean> | boolean;
}
