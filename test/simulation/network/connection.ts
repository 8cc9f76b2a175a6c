/**
 * A simulated connection: two ends, a pipe each way. Its events follow the contract in
 * `runtime/network.ts`; it closes and resets as a kernel does.
 */
import {
  type Address,
  type Connection,
  type ConnectionEvents,
  formatAddress,
  NetworkError,
} from '../../../runtime/mod.ts';
import type { Process } from '../core/process.ts';
import type { Scheduled } from '../core/scheduler.ts';
import { Pipe, type Receiver } from './pipe.ts';
import type { Machine, Place, SharedNetwork } from './shared-network.ts';

/** How long a closed connection waits for its peer to end too. */
const LINGER_US = 10_000_000;

/** For a connection that is over: its peer must not keep the memory of an ended process in use. */
const NO_EVENTS: ConnectionEvents = {
  onData: () => undefined,
  onDrain: () => undefined,
  onClose: () => undefined,
};

interface End extends Place {
  readonly at: Address;
}

/** The two ends of a new connection. */
export function connect(
  network: SharedNetwork,
  near: End,
  far: End,
): [SimulatedConnection, SimulatedConnection] {
  const distanceUs = network.distanceUs(near.machine.name, far.machine.name);
  const out = new Pipe(network, near.process, far.process, distanceUs);
  const back = new Pipe(network, far.process, near.process, distanceUs);
  const ours = new SimulatedConnection({
    network,
    here: near,
    there: far,
    output: out,
    input: back,
  });
  const theirs = new SimulatedConnection({
    network,
    here: far,
    there: near,
    output: back,
    input: out,
  });
  out.join(ours, theirs.receiver);
  back.join(theirs, ours.receiver);
  network.add(ours);
  network.add(theirs);
  return [ours, theirs];
}

interface Parts {
  readonly network: SharedNetwork;
  readonly here: End;
  readonly there: End;
  readonly output: Pipe;
  readonly input: Pipe;
}

export class SimulatedConnection implements Connection {
  readonly local: Address;
  readonly remote: Address;
  readonly process: Process;
  readonly receiver: Receiver;
  readonly #network: SharedNetwork;
  readonly #from: Machine;
  readonly #machine: Machine;
  readonly #output: Pipe;
  readonly #input: Pipe;
  #events: ConnectionEvents | undefined;
  #isPaused = false;
  /** Closed at this end: the owner gets only the close event. */
  #isClosed = false;
  #hasPeerEnded = false;
  #isOver = false;
  #isEndReported = false;
  #error: Error | undefined;
  #linger: Scheduled | undefined;

  constructor({ network, here, there, output, input }: Parts) {
    this.#network = network;
    this.local = here.at;
    this.remote = there.at;
    this.process = here.process;
    this.#machine = here.machine;
    this.#from = there.machine;
    this.#output = output;
    this.#input = input;
    this.receiver = this.#makeReceiver();
  }

  /** Reports to `events` from now on. */
  start(events: ConnectionEvents): void {
    this.#events = events;
    this.#input.resume();
    // It may have broken before its owner knew of it.
    if (this.#isOver) this.#reportEnd();
  }

  handTo(events: ConnectionEvents): void {
    this.#events = events;
  }

  get unsentBytes(): number {
    return this.#isOver ? 0 : this.#output.unsentBytes;
  }

  write(bytes: Buffer): boolean {
    if (this.#isClosed || this.#isOver || this.#hasPeerEnded || !this.process.alive) return true;
    this.process.chargeTransfer(bytes.length);
    return this.#output.write(bytes);
  }

  writeAll(buffers: readonly Buffer[]): boolean {
    let haveLeft = true;
    for (const bytes of buffers) haveLeft = this.write(bytes);
    return haveLeft;
  }

  pause(): void {
    if (!this.#isClosed) this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#input.resume();
  }

  close(): void {
    if (this.#isClosed || !this.process.alive) return;
    this.#isClosed = true;
    this.resume();
    this.#output.end();
    this.#linger = this.process.after(LINGER_US, () => this.destroy());
  }

  destroy(): void {
    if (this.#isOver || !this.process.alive) return;
    this.#isClosed = true;
    // A kernel resets a connection that is closed with input unread.
    this.#output.abandon(this.#input.unreadBytes > 0);
    this.#finish(undefined);
  }

  /** Resets both ends; some bytes in flight are lost. */
  reset(): void {
    this.#output.abandon(true);
    this.#input.abandon(true);
  }

  /** The process here died. Its kernel ends the connection, unless it died too. */
  die(machineDied: boolean): void {
    this.#isOver = true;
    this.#events &&= NO_EVENTS;
    this.#network.remove(this);
    if (machineDied) this.#output.vanish();
    else this.#output.abandon(this.#input.unreadBytes > 0 || this.#network.prng.chance(1, 2));
  }

  /** Called by the output pipe: the owner may reuse its lent buffers. */
  left(): void {
    this.process.after(0, () => {
      if (this.#isOver) return;
      if (this.#output.unsentBytes > 0) return;
      if (this.#hasPeerEnded) this.#finish(undefined);
      else if (!this.#isClosed) this.#events?.onDrain();
    });
  }

  /** Called by the output pipe: the far end is gone. */
  refused(): void {
    this.process.after(this.#network.delayUs(), () => this.#finish(this.#broken()));
  }

  #makeReceiver(): Receiver {
    return {
      isPaused: () => this.#isPaused || this.#events === undefined,
      state: () => this.#state(),
      input: (bytes) => {
        this.process.chargeTransfer(bytes.length);
        if (!this.#isClosed) this.process.run(() => this.#events?.onData(bytes));
      },
      end: () => this.#onEnd(),
      broken: () => this.#finish(this.#broken()),
    };
  }

  #state(): 'there' | 'gone' | 'unreachable' {
    const { process } = this;
    if (!this.#network.reaches(this.#from, this.#machine)) return 'unreachable';
    if (process.alive && process.isPaused) return 'unreachable';
    return this.#isOver || !process.alive ? 'gone' : 'there';
  }

  /** The peer closed: close this end too, after its output is sent. */
  #onEnd(): void {
    this.#hasPeerEnded = true;
    this.#output.end();
    if (this.#output.unsentBytes === 0) this.#finish(undefined);
  }

  #broken(): NetworkError {
    const message = `Cannot go on talking to ${formatAddress(this.remote)}: the connection is broken`;
    return new NetworkError('Reset', message);
  }

  #finish(error: Error | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#error = error;
    this.#linger?.cancel();
    this.#network.remove(this);
    this.#reportEnd();
  }

  #reportEnd(): void {
    this.process.after(0, () => {
      if (this.#isEndReported || this.#events === undefined) return;
      this.#isEndReported = true;
      this.#events.onClose(this.#error);
      this.#events = NO_EVENTS;
    });
  }
}
