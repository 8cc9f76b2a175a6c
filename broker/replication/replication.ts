/**
 * What a broker needs from a replication mode. There is one class for each mode, and
 * `../replication-mode.ts` chooses it:
 *
 * - `fixed-master.ts`: the configuration says which broker is the master.
 * - `elected-master.ts`: controllers elect the master.
 * - `../dledger/replication.ts`: the brokers elect the master by Raft.
 */

import type { LogLoss } from '../offsets/lost-offsets.ts';
import type { MasterAddresses } from '../registration/registration.ts';
import type { RoleService } from '../role.ts';
import type { SendTimeout } from '../storing/intake.ts';
import type { Epoch } from './epochs.ts';
import type { MasterConnection } from './master-link.ts';
import type { Offer } from './replica-gate.ts';
import type { ReplicaFacts } from './replicas.ts';

export interface Replication {
  /** Whether another broker can become the master while this one still believes that it is. */
  readonly hasElections: boolean;
  /** The tables may lack entries, so another broker should be elected if one can be. */
  onTablesLost?(): void;
  /** Whether this master may have lost acknowledged messages that only its slaves have. */
  readonly mayLackTail: boolean;
  /** The last takeover that may have lost messages which consumers had read, if one is known. */
  readonly lastLoss: LogLoss | undefined;
  /** What a replica needs for the replication port. */
  offer(isForBroker: boolean): Offer;
  /** How long senders wait at present, and the response code that they get after that time. */
  readonly sendTimeout: SendTimeout;
  /** Sends the log to slaves. Runs while this broker is the master. */
  readonly masterSide: RoleService;
  /** Copies log and metadata from the master. Runs while this broker is a slave. */
  readonly slaveSide: RoleService;
  /** On a slave, its connection to the master; undefined if there is none. */
  readonly masterConnection: MasterConnection | undefined;

  /**
   * The log offset up to which senders may be answered. Call it once a turn, and acknowledge all
   * messages before that offset.
   */
  takeSafeEnd(): number;
  /** The log offset from which slaves still need the log; infinite if none is connected. */
  neededFrom(): number;
  /** The epoch of the record at `offset`. All brokers with that epoch there have the same record. */
  epochAt(offset: number): Epoch | undefined;
  /** On a slave: has the master write a snapshot, and resolves with its end if it does. */
  askForSnapshot(): Promise<number | undefined>;
  /** On a slave: where the master's log begins; 0 without a master. */
  askForLogStart(): Promise<number>;
  /** On a master, the state of each connected slave. */
  replicaFacts(): ReplicaFacts[];
  /** A name server has answered a registration with the master that it knows. */
  onRegistered(master: MasterAddresses): void;
  /** The broker stops, and its whole log is on disk. */
  onLastSync(): void;
  close(): Promise<void>;
}
