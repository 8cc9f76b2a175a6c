/**
 * Network and disk of the prototype, called once per read or per turn and never per message. There
 * are two versions, directly on `node:net` and `node:fs` or through our `Runtime`, and their
 * difference is the cost of `Runtime`.
 */
import { closeSync, fdatasync, mkdirSync, openSync, writeSync } from 'node:fs';
import { createServer, Socket } from 'node:net';
import { nodeRuntime } from '../../../runtime/node/mod.ts';

export interface Peer {
  /** True if the bytes have been sent and the buffer may be reused. */
  write(bytes: Buffer): boolean;
}

export interface LogFile {
  write(bytes: Buffer, position: number): void;
  sync(done: () => void): void;
}

export interface Outside {
  listen(host: string, port: number, accept: (peer: Peer) => (bytes: Buffer) => void): void;
  open(folder: string, name: string): LogFile;
  endOfTurn(run: () => void): void;
  every(periodMs: number, run: () => void): void;
  wallMs(): number;
}

const READ_BYTES = 1 << 18;

/** The handle below a socket. It is undocumented, so the product uses it only in `runtime/node`. */
interface SocketWithHandle {
  _handle: unknown;
}

export const directly: Outside = {
  listen(host, port, accept) {
    const buffer = Buffer.allocUnsafeSlow(READ_BYTES);
    createServer({ noDelay: true, pauseOnConnect: true }, (accepted) => {
      const withHandle = accepted as unknown as SocketWithHandle;
      const onread = {
        buffer,
        callback: (bytes: number) => {
          take(buffer.subarray(0, bytes));
          return true;
        },
      };
      const socket = new Socket({ handle: withHandle._handle, onread } as object);
      withHandle._handle = null;
      const take = accept({
        write(bytes) {
          socket.write(bytes);
          return socket.writableLength === 0;
        },
      });
      socket.on('end', () => socket.destroy()).on('error', () => socket.destroy());
      socket.resume();
      socket.read(0);
    }).listen(port, host);
  },
  open(folder, name) {
    mkdirSync(folder, { recursive: true });
    const file = openSync(`${folder}/${name}`, 'w+');
    process.on('exit', () => closeSync(file));
    return {
      write: (bytes, position) => {
        writeSync(file, bytes, 0, bytes.length, position);
      },
      sync: (done) => fdatasync(file, done),
    };
  },
  endOfTurn: (run) => {
    setImmediate(run);
  },
  every: (periodMs, run) => {
    setInterval(run, periodMs);
  },
  wallMs: () => Date.now(),
};

export function throughRuntime(): Outside {
  const { clock, network, disk } = nodeRuntime();
  return {
    listen(host, port, accept) {
      const listening = network.listen({ host, port }, (connection) => {
        const onData = accept(connection);
        return { onData, onDrain: () => undefined, onClose: () => undefined };
      });
      void listening;
    },
    open(folder, name) {
      disk.makeFolder(folder);
      return disk.open(`${folder}/${name}`, 'create');
    },
    endOfTurn: (run) => clock.endOfTurn(run),
    every: (periodMs, run) => {
      clock.every(periodMs, run);
    },
    wallMs: () => clock.wallMs(),
  };
}
