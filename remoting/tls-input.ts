/** Reads the decrypted input of all TLS sockets into one buffer. */
import type { TLSSocket } from 'node:tls';

/** TLS decrypts at most this much at a time. The reader consumes each part before the next comes. */
const decrypted = Buffer.allocUnsafeSlow(16_384);

/**
 * Gives the decrypted input of `socket` to `onInput` as a borrowed buffer. Node's option `onread` does
 * that only for sockets that Node opens itself, so this function sets the same internal fields. If this
 * undocumented access stops working, each read allocates a buffer, which needs about 15 MiB more.
 */
export function readBorrowed(socket: TLSSocket, onInput: (bytes: Buffer) => void): void {
  socket.on('data', onInput);
  const symbols = Object.getOwnPropertySymbols(socket);
  const [buffer, callback] = ['kBuffer', 'kBufferCb'].map((name) =>
    symbols.find(({ description }) => description === name),
  );
  const handle = Reflect.get(socket, '_handle') as { useUserBuffer?: unknown } | undefined;
  const useBuffer = handle?.useUserBuffer;
  if (buffer === undefined || callback === undefined || typeof useBuffer !== 'function') return;
  Reflect.set(socket, buffer, decrypted);
  Reflect.set(socket, callback, (count: number): boolean => {
    const bytes = count === decrypted.length ? decrypted : decrypted.subarray(0, count);
    // A paused socket still gets all that TLS has already read. Queue a copy of those bytes.
    const isWaiting = socket.readableFlowing === true && socket.readableLength === 0;
    if (!isWaiting) return socket.push(Buffer.from(bytes));
    onInput(bytes);
    return true;
  });
  Reflect.apply(useBuffer, handle, [decrypted]);
}
