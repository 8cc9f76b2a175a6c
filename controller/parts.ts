/** The objects that the handlers of a controller share. */
import type { RaftNode } from '../raft/mod.ts';
import type { Clock, Disk, Log } from '../runtime/mod.ts';
import type { BrokerGroups, Outcome } from './broker-groups.ts';
import type { Command } from './commands.ts';
import type { ControllerConfig } from './config.ts';
import type { LiveBrokers } from './live-brokers.ts';
import type { MasterElection } from './master-election.ts';
import type { RaftMembership } from './raft-membership.ts';
import type { RaftTransport } from './raft-transport.ts';

export interface ControllerParts {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly log: Log;
  readonly config: ControllerConfig;
  readonly groups: BrokerGroups;
  readonly live: LiveBrokers;
  readonly elections: MasterElection;
  readonly node: RaftNode;
  readonly transport: RaftTransport;
  readonly membership: RaftMembership;
  /** Proposes a command to Raft. Rejects with a `Failure` if this controller is not the leader. */
  readonly propose: (command: Command) => Promise<Outcome>;
  /** The properties file of the controller, to which live changes are written. */
  readonly configFile: string | undefined;
}
