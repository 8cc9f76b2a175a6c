/** A client that completes its TLS handshake, and then sends bytes that are no TLS. */
import { connect } from 'node:net';
import { Duplex } from 'node:stream';
import { tlsModule } from '../../runtime/mod.ts';
import { clientCertificate, clientKey } from '../fakes/certificates.ts';

/** The result says whether the server has closed the connection. This client ignores its alerts. */
export async function sendBrokenRecord(port: number): Promise<() => boolean> {
  const plain = connect(port, '127.0.0.1').on('error', () => undefined);
  const socket = new Duplex({
    read() {},
    write: (bytes: Buffer, _, done) => void plain.write(bytes, done),
  });
  plain.on('data', (bytes) => socket.push(bytes));
  const options = { socket, cert: clientCertificate, key: clientKey, rejectUnauthorized: false };
  await new Promise((resolve) => tlsModule().connect(options).resume().once('session', resolve));
  plain.removeAllListeners('data').resume().write(Buffer.alloc(100, 7));
  return () => plain.destroyed;
}
