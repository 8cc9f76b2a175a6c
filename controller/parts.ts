/** The objects that the handlers of a controller share. */
import type { RaftNode } from '../raft/mod.ts';
import type { Clock, Disk, Log } from '../runtime/mod.ts';
import type { Command } from './commands.ts';
import type { ControllerConfig } from './config.ts';
import type { Elections } from './elections.ts';
import type { BrokerGroups, Outcome } from './groups.ts';
import type { LiveBrokers } from './live-brokers.ts';
import type { Peers } from './peers.ts';
import type { Quorum } from './quorum.ts';

export interface ControllerParts {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly log: Log;
  readonly config: ControllerConfig;
  readonly groups: BrokerGroups;
  readonly live: LiveBrokers;
  readonly elections: Elections;
  readonly node: RaftNode;
  readonly peers: Peers;
  readonly quorum: Quorum;
  /** Proposes a command to Raft. Rejects with a `Failure` if this controller is not the leader. */
  readonly decide: (command: Command) => Promise<Outcome>;
  /** The properties file of the controller, to which live changes are written. */
  readonly configFile: string | undefined;
}
