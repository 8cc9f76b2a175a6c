/**
 * Reads a whole cluster, once or repeatedly. Servers are remembered between readings, so a server that
 * has left the routes is still shown. Silent servers cause no error: the results name them.
 */
import type { Connection } from '../connection.ts';
import type { Tables } from './tables.ts';
import { TablesReader } from './tables-reader.ts';
import type { Topology } from './topology.ts';
import { TopologyReader } from './topology-reader.ts';

const WAIT_MS = 600;

export interface SurveyorOptions {
  /** host:port of controllers, for use while no broker reports its controllers. */
  readonly controllers?: readonly string[] | undefined;
  /** How long a reading of the topology waits for slow servers. Raise it for a single reading. */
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

  /** A call during a reading gets the result of that reading. */
  readTopology(): Promise<Topology> {
    this.#topology ??= this.#topologyReader.read(this.#waitMs).finally(() => {
      this.#topology = undefined;
    });
    return this.#topology;
  }

  /** Asks the masters of `topology`. A call during a reading gets the result of that reading. */
  readTables(topology: Topology): Promise<Tables> {
    this.#tables ??= this.#tablesReader.read(topology).finally(() => {
      this.#tables = undefined;
    });
    return this.#tables;
  }
}
