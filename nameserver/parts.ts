/** The objects that the handlers of a name server share. */
import type { Clock, Disk, Log } from '../runtime/mod.ts';
import type { NameServerConfig } from './config.ts';
import type { KvConfig } from './kv-config.ts';
import type { MinIdChange, Routes } from './routes.ts';
import type { Unregistrations } from './unregistrations.ts';

export interface NameServerParts {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly log: Log;
  readonly config: NameServerConfig;
  readonly routes: Routes;
  readonly kv: KvConfig;
  readonly unregistrations: Unregistrations;
  readonly onMinIdChange: (change: MinIdChange) => void;
  readonly startMs: number;
  /** The properties file of the name server, to which live changes are written. */
  readonly configFile: string | undefined;
  readonly overridden?: ReadonlySet<string> | undefined;
}
