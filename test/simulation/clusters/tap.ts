/**
 * Sits in the network of remoting clients without TLS. It notes each request, and can answer in place
 * of the server, for refusals that a real server gives only by chance.
 */

import { answer, FrameCutter, type Outgoing, refusalOf } from '../../../network/remoting/mod.ts';
import {
  brokerRequests,
  type Command,
  decodeCommand,
  encodeCommand,
  Failure,
  type FailureName,
  isResponse,
  nameServerRequests,
} from '../../../protocol/mod.ts';
import type { Connection, ConnectionEvents, Network, Runtime } from '../../../runtime/mod.ts';
import type { SimulatedServer } from './simulated-server.ts';

const rows = { ...nameServerRequests, ...brokerRequests };
type Name = keyof typeof rows;

export interface TappedRequest extends Command {
  readonly connection: Connection;
  /** Sends a command to the client, as if its server did. */
  readonly tell: (command: Command) => void;
}

/** The answer to a request, or undefined if the server shall get it. */
type Answering = (request: Command) => Outgoing | undefined;

/** What the Node client sends messages with. */
export const SENDS: readonly Name[] = ['SEND_MESSAGE_V2', 'SEND_BATCH_MESSAGE'];

export class Tap {
  /** For the clients. */
  readonly runtime: Runtime;
  /** In the order in which they were written. A test may empty the list. */
  readonly requests: TappedRequest[] = [];
  /** By the address of a host and the code of a request. */
  readonly #answering = new Map<string, Answering>();

  constructor(runtime: Runtime) {
    const { network } = runtime;
    const tapped: Network = {
      listen: (address, accept) => network.listen(address, accept),
      dial: async (address, events, timeoutMs) =>
        this.#watch(await network.dial(address, events, timeoutMs), events),
    };
    this.runtime = { ...runtime, network: tapped };
  }

  /** The requests of these kinds so far, also those that the tap has answered. */
  sentTo({ host }: SimulatedServer, names: readonly Name[]): TappedRequest[] {
    return this.requests.filter(
      ({ code, connection }) =>
        connection.remote.host === host.address && names.some((name) => rows[name].code === code),
    );
  }

  answer({ host }: SimulatedServer, names: readonly Name[], answering: Answering): void {
    for (const name of names) this.#answering.set(`${host.address} ${rows[name].code}`, answering);
  }

  /** Without a `failure`, the server gets these requests again. */
  refuse(server: SimulatedServer, names: readonly Name[], failure: FailureName | undefined): void {
    this.answer(server, names, () => failure && refusalOf(new Failure(failure, 'told to refuse')));
  }

  #watch(connection: Connection, events: ConnectionEvents): Connection {
    const write = connection.write.bind(connection);
    const [output, input] = [new FrameCutter(), new FrameCutter()];
    const send = (command: Command): void =>
      void this.runtime.clock.after(1, () => events.onData(encodeCommand(command)));
    // Only whole frames pass, so that an answer of the tap never falls inside one of the server.
    connection.handTo({
      onData: (bytes) => eachFrame(input, bytes, (frame) => events.onData(frame)),
      onDrain: () => events.onDrain(),
      onClose: (error) => events.onClose(error),
    });
    const pass = (frame: Buffer): void => {
      const request = { ...decodeCommand(frame), connection, tell: send };
      const outcome = isResponse(request) ? undefined : this.#note(request);
      if (outcome === undefined) write(frame);
      else answer(request, outcome, { send });
    };
    connection.write = (bytes) => {
      eachFrame(output, bytes, pass);
      return true;
    };
    return connection;
  }

  #note(request: TappedRequest): Outgoing | undefined {
    this.requests.push(request);
    return this.#answering.get(`${request.connection.remote.host} ${request.code}`)?.(request);
  }
}

function eachFrame(cutter: FrameCutter, bytes: Buffer, onFrame: (copy: Buffer) => void): void {
  cutter.push(bytes, (buffer, start, end) => {
    onFrame(Buffer.from(buffer.subarray(start, end)));
    return true;
  });
}
