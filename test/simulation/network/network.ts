/**
 * The network as a process on a simulated host uses it: it listens and dials. The streams
 * themselves are in `connection.ts`, what hosts share is in `shared-network.ts`.
 */
import type {
  Address,
  Connection,
  ConnectionEvents,
  Listener,
  Network,
} from '../../../runtime/mod.ts';
import { formatAddress, NetworkError, startTimeout } from '../../../runtime/mod.ts';
import { connect } from './connection.ts';
import type { Bound, Machine, Place, SharedNetwork } from './shared-network.ts';

/** The kernel tries again to connect after about this long. */
const RETRY_US = 200_000;

/** The network as one process uses it. */
export class SimulatedNetwork implements Network {
  readonly #network: SharedNetwork;
  readonly #place: Place;

  constructor(network: SharedNetwork, place: Place) {
    this.#network = network;
    this.#place = place;
  }

  listen(
    address: Address,
    accept: (connection: Connection) => ConnectionEvents,
  ): Promise<Listener> {
    const { machine, process } = this.#place;
    const network = this.#network;
    return new Promise((resolve, reject) => {
      const action = `listen on ${formatAddress(address)}`;
      if (network.find(address.host, machine) !== machine) {
        const message = `Cannot ${action}: this machine has no such address`;
        reject(new NetworkError('AddressNotAvailable', message));
        return;
      }
      const port = address.port === 0 ? network.freePort() : address.port;
      if (!network.bind(machine, port, { process, accept })) {
        const message = `Cannot ${action}: the address is in use by another process`;
        reject(new NetworkError('AddressInUse', message));
        return;
      }
      resolve({
        address: { host: address.host, port },
        close() {
          network.unbind(machine, port, process);
          return Promise.resolve();
        },
      });
    });
  }

  dial(address: Address, events: ConnectionEvents, timeoutMs: number): Promise<Connection> {
    return new Promise((resolve, reject) => {
      new Dial(this.#network, this.#place, address).start({ events, timeoutMs, resolve, reject });
    });
  }
}

interface Caller {
  readonly events: ConnectionEvents;
  readonly timeoutMs: number;
  resolve(connection: Connection): void;
  reject(error: NetworkError): void;
}

/** One attempt to connect; it is retransmitted until there is an answer. */
class Dial {
  readonly #network: SharedNetwork;
  readonly #place: Place;
  readonly #address: Address;
  #isOver = false;

  constructor(network: SharedNetwork, place: Place, address: Address) {
    this.#network = network;
    this.#place = place;
    this.#address = address;
  }

  start(caller: Caller): void {
    const { process, machine } = this.#place;
    const to = this.#network.find(this.#address.host, machine);
    if (to === undefined) {
      process.after(this.#network.delayUs(), () => {
        this.#fail(caller, 'UnknownHost', 'the name is unknown');
      });
      return;
    }
    const clock = {
      after: (delayMs: number, run: () => void) => process.after(delayMs * 1000, run),
      monotonicMs: () => process.nowUs / 1000,
    };
    startTimeout(clock, caller.timeoutMs, () => {
      this.#fail(caller, 'TimedOut', `no answer within ${caller.timeoutMs} ms`);
    });
    process.whenFree(() => this.#attempt(caller, to));
  }

  #fail(caller: Caller, code: NetworkError['code'], reason: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    const message = `Cannot connect to ${formatAddress(this.#address)}: ${reason}`;
    caller.reject(new NetworkError(code, message));
  }

  #attempt(caller: Caller, to: Machine): void {
    const network = this.#network;
    const { machine: from, process } = this.#place;
    network.scheduler.after(network.delayUs(), () => {
      if (this.#isOver || !process.alive) return;
      if (!network.reaches(from, to) || !network.reaches(to, from)) {
        network.scheduler.after(network.prng.between(RETRY_US / 2, RETRY_US), () => {
          if (!this.#isOver && process.alive) this.#attempt(caller, to);
        });
        return;
      }
      const bound = network.findBound(to, this.#address.port);
      if (bound === undefined) {
        process.after(network.delayUs(), () =>
          this.#fail(caller, 'Refused', 'nothing listens there'),
        );
        return;
      }
      this.#establish(caller, bound, to);
    });
  }

  #establish(caller: Caller, bound: Bound, to: Machine): void {
    const network = this.#network;
    const near = {
      ...this.#place,
      at: { host: this.#place.machine.address, port: network.freePort() },
    };
    const far = {
      machine: to,
      process: bound.process,
      at: { host: to.address, port: this.#address.port },
    };
    const [ours, theirs] = connect(network, near, far);
    bound.process.after(0, () => theirs.start(bound.accept(theirs)));
    this.#place.process.after(network.delayUs(), () => {
      if (this.#isOver) {
        ours.destroy();
        return;
      }
      this.#isOver = true;
      caller.resolve(ours);
      ours.start(caller.events);
    });
  }
}
