/** A name server and a surveyor for a simulated broker group. */
import { connect, findProblems, Surveyor, type SurveyorOptions } from '../../admin/mod.ts';
import type { Topology } from '../../admin/survey/topology.ts';
import { nameServerProgram } from '../../simulation/clusters/servers.ts';
import type { Host, Simulation } from '../../simulation/mod.ts';

/** The setting with which a broker registers there. */
export const REGISTERED = 'namesrvAddr=names:9876';

const PERIOD_MS = 500;

export class Surveyed {
  readonly nameServer: Host;
  readonly #simulation: Simulation;
  readonly #connection;
  #surveyor: Surveyor;
  /** The longest reading of the topology so far. */
  slowestMs = 0;

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
    this.nameServer = simulation.host('names');
    this.nameServer.start(nameServerProgram(this.nameServer));
    this.#connection = connect(simulation.host('viewer').boot(), { nameServers: ['names:9876'] });
    this.#surveyor = new Surveyor(this.#connection);
  }

  /** Goes on with a surveyor that remembers nothing. */
  beginAgain(options?: SurveyorOptions): void {
    this.#surveyor = new Surveyor(this.#connection, options);
  }

  async read(): Promise<Topology> {
    const { clock } = this.#connection.runtime;
    const beginMs = clock.monotonicMs();
    const reading = this.#surveyor.readTopology().finally(() => {
      this.slowestMs = Math.max(this.slowestMs, clock.monotonicMs() - beginMs);
    });
    return await this.#simulation.settle(reading);
  }

  /** Reads as a dashboard does, and returns all readings. */
  async watch(durationMs: number): Promise<Topology[]> {
    const readings: Topology[] = [];
    const endMs = this.#simulation.nowMs + durationMs;
    while (this.#simulation.nowMs < endMs) {
      await this.#simulation.run(PERIOD_MS);
      readings.push(await this.read());
    }
    return readings;
  }

  async survey() {
    const topology = await this.read();
    const tables = await this.#simulation.settle(this.#surveyor.readTables(topology));
    return { topology, tables, kinds: findProblems({ topology, tables }).map(({ kind }) => kind) };
  }
}
