/** One server of a simulated cluster: its host, and the program that runs there now. */
import type { Broker } from '../../../broker/mod.ts';
import type { Controller } from '../../../controller/mod.ts';
import type { NameServer } from '../../../nameserver/mod.ts';
import type { RunningProxy } from '../../../proxy/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import { PORTS, type ServerPlan } from '../../cluster/layout.ts';
import type { Server } from '../../cluster/running-cluster.ts';
import type { Role, Settings, Site } from '../../cluster/spec.ts';
import type { MemoryBucket } from '../../s3/memory-bucket.ts';
import type { Host, Main } from '../host.ts';
import type { Simulation } from '../simulation.ts';
import { brokerProgram, controllerProgram, nameServerProgram, proxyProgram } from './servers.ts';

interface Programs {
  nameserver: NameServer;
  controller: Controller;
  broker: Broker;
  proxy: RunningProxy;
}

export interface ServerParts {
  readonly simulation: Simulation;
  readonly host: Host;
  readonly bucket: MemoryBucket | undefined;
  /** Runs in each new process, before its program. */
  readonly prepare: (runtime: Runtime, settings: Settings) => void;
}

export class SimulatedServer implements Server {
  readonly name: string;
  readonly role: Role;
  readonly site: Site;
  readonly group: string | undefined;
  readonly address: string;
  readonly host: Host;
  /** For its next start. */
  settings: Settings;
  /** How much memory its next processes see, if not the usual. */
  memoryBytes: number | undefined;
  /** Gives its next processes another runtime, for example to watch their disk or their log. */
  adapt = (runtime: Runtime): Runtime => runtime;
  readonly #parts: ServerParts;
  #started: Partial<Programs> & { readonly life?: number } = {};

  constructor(plan: ServerPlan, parts: ServerParts) {
    this.name = plan.name;
    this.role = plan.role;
    this.site = plan.site;
    this.group = plan.group;
    this.settings = plan.settings;
    this.address = `${plan.name}:${PORTS[plan.role]}`;
    this.host = parts.host;
    this.#parts = parts;
  }

  get isRunning(): boolean {
    return this.host.isRunning;
  }

  /** Has the program under the name of its role, from the end of its start until the process ends. */
  get running(): Partial<Programs> {
    return this.isRunning && this.#started.life === this.host.lives ? this.#started : {};
  }

  /** Throws unless a broker runs here. */
  get broker(): Broker {
    const { broker } = this.running;
    if (broker === undefined) {
      throw new Error(`Cannot look at "${this.name}": no broker runs there`);
    }
    return broker;
  }

  /** Its `address` as routes have it, with the IP address of its host. */
  get routedAddress(): string {
    return `${this.host.address}:${PORTS[this.role]}`;
  }

  start(): void {
    if (this.isRunning) return;
    const program = this.#program();
    this.host.start((runtime) => {
      this.#parts.prepare(runtime, this.settings);
      const { memoryBytes } = this;
      if (memoryBytes !== undefined) Object.assign(runtime.disk, { memoryBytes });
      return program(this.adapt(runtime));
    });
  }

  /** Kills it, and starts it with further settings, which stay. */
  restart(more: Settings = []): void {
    this.kill();
    this.settings = [...this.settings, ...more];
    this.start();
  }

  async stop(): Promise<void> {
    await this.running[this.role]?.close();
    this.kill();
  }

  kill(): void {
    this.host.kill();
  }

  pause(durationMs: number): Promise<void> {
    this.host.pause(durationMs);
    return new Promise((resolve) => this.#parts.simulation.after(durationMs, resolve));
  }

  #program(): Main {
    const { host, settings } = this;
    const note = (program: Partial<Programs>): void => {
      this.#started = { ...program, life: host.lives };
    };
    switch (this.role) {
      case 'nameserver':
        return nameServerProgram(host, settings, (nameserver) => note({ nameserver }));
      case 'controller':
        return controllerProgram(host, [], (controller) => note({ controller }), settings);
      case 'broker':
        return brokerProgram(host, settings, (broker) => note({ broker }), this.#parts.bucket);
      case 'proxy':
        return proxyProgram(host, settings, (proxy) => note({ proxy }));
    }
  }
}
