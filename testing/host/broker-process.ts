/** The host's side of the broker. It keeps what must outlive a crash: the ports, the time and the legacy. */
import type { ChildProcess } from 'node:child_process';
import net from 'node:net';
import { CommandError } from '../../runtime/command/mod.ts';
import {
  type BrokerCalls,
  type Legacy,
  Line,
  LineClosed,
  type ParentCalls,
  type Skip,
} from '../line.ts';
import { forkServers, whenEnded } from '../processes.ts';
import type { Settings } from '../settings.ts';

interface Running {
  readonly child: ChildProcess;
  readonly line: Line<BrokerCalls>;
  readonly ended: Promise<void>;
}

const NO_LEGACY: Legacy = { posts: [], losses: [] };

export class BrokerProcess {
  /** How far the broker's clock is ahead. */
  skippedMs = 0;
  readonly #folder: string;
  readonly #turn: () => Promise<void>;
  readonly #skips: Skip[] = [];
  #running: Running | undefined;
  #ports: readonly number[] | undefined;
  #legacy = NO_LEGACY;
  #reserved: net.BoundSocket[] = [];
  #isClosed = false;

  /** Starts the process at once. `turn` waits for the test's process. */
  constructor(folder: string, turn: () => Promise<void>) {
    this.#folder = folder;
    this.#turn = turn;
    this.#running = this.#fork();
  }

  get isKilled(): boolean {
    return this.#running === undefined;
  }

  /** Resolves with the port for clients. */
  async start(settings: Settings, nameServers: string): Promise<number> {
    if (!this.#isClosed) this.#running ??= this.#fork();
    const known = { folder: this.#folder, ports: this.#ports, skips: this.#skips };
    this.#ports = await this.#call('start', {
      ...known,
      legacy: this.#legacy,
      settings,
      nameServers,
    });
    return this.#ports[0] ?? 0;
  }

  async advance(durationMs: number): Promise<void> {
    const skip = this.isKilled
      ? { atMs: Date.now(), skippedMs: this.skippedMs + durationMs }
      : await this.#call('advance', durationMs);
    this.skippedMs = skip.skippedMs;
    this.#skips.push(skip);
  }

  loseAnswer(topic: string | undefined): Promise<void> {
    return this.#call('loseAnswer', topic);
  }

  /** Afterwards its ports refuse connections, and the system gives them to nobody else. */
  async kill(host: string): Promise<void> {
    if (this.isKilled) return;
    // A broker that has ended by itself cannot tell.
    this.#legacy = await this.#call('readLegacy').catch(() => NO_LEGACY);
    await this.#end();
    // Node has this class from 26.4 on.
    if ('BoundSocket' in net) {
      this.#reserved = (this.#ports ?? []).map((port) => new net.BoundSocket({ host, port }));
    }
    // Clients see the end of a connection in one turn, and drop the connection in the next.
    await this.#turn();
    await this.#turn();
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#end();
  }

  async #end(): Promise<void> {
    this.#running?.child.kill('SIGKILL');
    await this.#running?.ended;
    this.#running = undefined;
  }

  #fork(): Running {
    const child = forkServers('broker');
    const calls: ParentCalls = {
      turn: (skippedMs) => {
        this.skippedMs = skippedMs;
        return this.#turn();
      },
      freePorts: () => {
        for (const socket of this.#reserved.splice(0)) socket.close();
      },
    };
    return { child, line: new Line(child, calls), ended: whenEnded(child) };
  }

  readonly #call: Line<BrokerCalls>['call'] = (name, ...values) => {
    if (this.#running === undefined) {
      throw new CommandError('Refused', `Cannot call ${name}: the broker is killed`);
    }
    return this.#running.line.call(name, ...values).catch((error: unknown) => {
      if (!(error instanceof LineClosed)) throw error;
      const message = `Cannot call ${name}: the broker has ended by itself; GANTRY_TEST_LOGS=1 shows why`;
      throw new CommandError('Failed', message, { cause: error });
    });
  };
}
