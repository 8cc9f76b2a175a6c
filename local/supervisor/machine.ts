/** The interface through which the supervisor uses the machine. Tests replace it. */
import type { Clock } from '../../runtime/mod.ts';
import type { LocalProbe, LocalProcess } from '../pods/local-process.ts';
import type { ProcessIdentity } from '../process-identity.ts';

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface Child {
  readonly identity: ProcessIdentity;
  /** Size of the pod's log file when the process started, in bytes. */
  readonly logBefore: number;
  kill(signal: NodeJS.Signals): void;
}

export interface Machine {
  readonly clock: Clock;
  /** Starts the process of a pod or throws. `onExit` is called once, later. */
  start(process: LocalProcess, onExit: (exit: Exit) => void): Child;
  /** Whether the probe succeeded within its timeout. Never rejects. */
  probe(probe: LocalProbe): Promise<boolean>;
  /** Empties the volumes that live only as long as a pod. */
  empty(process: LocalProcess): void;
}
