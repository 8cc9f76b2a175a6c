/**
 * What decides which broker is the master: `configured-roles.ts`, `../failover/elections.ts` or
 * `../dledger/elections.ts`. It gives its results and its ticks to `Replication.step`.
 */
import type { brokerRequests } from '../../protocol/mod.ts';
import type { Handlers, RemotingServer, ServerParts } from '../../remoting/mod.ts';
import type { ElectionResult, Facts } from './core-events.ts';
import type { diskCounter } from './members.ts';

/** Opens a further server, with the TLS and the access check of the broker. */
export type OpenPort = (
  port: number,
  parts: Pick<ServerParts, 'dispatcher' | 'onClosed'>,
) => Promise<RemotingServer>;

export type GroupHandlers = Partial<Handlers<typeof brokerRequests>>;

export interface Elections extends Pick<Facts, 'contact' | 'peers' | 'quorum'> {
  /** The requests that the elections answer in place of `replication-handlers.ts`. */
  readonly handlers: GroupHandlers;
  /** What a master without epochs tells its slaves instead of epochs; see `ConfiguredRoles`. */
  readonly isSync?: boolean;
  readonly mayLackTail?: boolean;
  readonly startMs?: number;
  /** The present term of Raft. */
  readonly term?: number;
  /** What a master knows about the disks of the other brokers. */
  readonly countDisks?: ReturnType<typeof diskCounter>;
  /** Opens ports of its own, before `start`. Rejects with a `NetworkError`. */
  listen?(open: OpenPort): Promise<void>;
  start(): void;
  /** Gets `successor` elected; without a `successor`, any other broker. */
  elect(successor?: number): Promise<ElectionResult>;
  /** Whether this broker should take the backups of its group. */
  isChosenForBackups(): Promise<boolean> | boolean;
}
