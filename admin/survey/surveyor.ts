/**
 * Surveys a whole cluster, once or repeatedly. Servers are remembered between surveys, so a server that
 * has left the routes is still shown. A server that does not answer causes no error, but is listed in
 * the result.
 */
import type { Connection } from '../connection.ts';
import type { Tables } from './tables.ts';
import { TablesReader } from './tables-reader.ts';
import type { Topology } from './topology.ts';
import { TopologyReader } from './topology-reader.ts';

const WAIT_MS = 600;

export interface SurveyorOptions {
  /** The `host:port` of each controller. Used only until a broker reports which controllers it has. */
  readonly controllers?: readonly string[] | undefined;
  /** How long `readTopology` waits for slow servers. Use a higher value for a one-time survey. */
  readonly waitMs?: number | undefined;
}

export class Surveyor {
  readonly #waitMs: number;
  readonly #topologyReader: TopologyReader;
  readonly #tablesReader: TablesReader;
  #topology: Promise<Topology> | undefined;
  #tables: Promise<Tables> | undefined;

  constructor(
    connection: Connection,
    { controllers = [], waitMs = WAIT_MS }: SurveyorOptions = {},
  ) {
    this.#waitMs = waitMs;
    this.#topologyReader = new TopologyReader(connection, controllers);
    this.#tablesReader = new TablesReader(connection);
  }

  readTopology(): Promise<Topology> {
    this.#topology ??= this.#topologyReader.read(this.#waitMs).finally(() => {
      this.#topology = undefined;
    });
    return this.#topology;
  }

  /** Concurrent calls share one result, even if they pass different topologies. */
  readTables(topology: Topology): Promise<Tables> {
    this.#tables ??= this.#tablesReader.read(topology).finally(() => {
      this.#tables = undefined;
    });
    return this.#tables;
  }
}
