/** TLS on the management ports. TLS shares each port with plain HTTP, which the probes use. */
import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { Certificates, type Runtime, TlsError, tlsModule, whyUntrusted } from '../mod.ts';

export interface ManagementTlsSettings {
  readonly managementTlsMode: 'disabled' | 'permissive' | 'enforcing';
  readonly managementCertPath: string;
  readonly managementKeyPath: string;
  readonly managementTrustCertPath: string;
}

const HANDSHAKE_START = 0x16;

export class ManagementTls {
  readonly #certificates: Certificates;
  readonly #isEnforced: boolean;
  readonly #verifiesClients: boolean;
  /** The TCP connection that carries each TLS socket. */
  readonly #below = new WeakMap<Socket, Socket>();

  /** Undefined if TLS is disabled. Throws a `TlsError` that says which file is wrong. */
  static of(machine: Runtime, settings: ManagementTlsSettings): ManagementTls | undefined {
    const { managementTlsMode: mode, managementCertPath } = settings;
    if (mode === 'disabled') return undefined;
    if (managementCertPath !== '') return new ManagementTls(machine, settings);
    const expected = 'expected files in managementCertPath and managementKeyPath';
    throw new TlsError(`managementTlsMode is "${mode}": ${expected}`);
  }

  private constructor(machine: Runtime, settings: ManagementTlsSettings) {
    const { managementCertPath, managementKeyPath, managementTrustCertPath: trusted } = settings;
    const files = { certificate: managementCertPath, key: managementKeyPath, trusted };
    this.#certificates = new Certificates(machine, files);
    this.#isEnforced = settings.managementTlsMode === 'enforcing';
    this.#verifiesClients = trusted !== '';
  }

  /** Makes a new server accept both TLS and plain HTTP, which it tells apart by the first byte. */
  addTo(server: Server): void {
    const [serve] = server.listeners('connection') as [(socket: Socket) => void];
    server.off('connection', serve).on('connection', (socket) => {
      socket.on('error', () => socket.destroy());
      socket.once('data', (bytes: Buffer) => {
        socket.pause().unshift(bytes);
        const served = bytes[0] === HANDSHAKE_START ? this.#secure(socket) : socket;
        serve.call(server, served);
        served.resume();
      });
    });
  }

  /** The accepted connection that carries the socket of a request. */
  connectionOf(socket: Socket): Socket {
    return this.#below.get(socket) ?? socket;
  }

  /** Why this client gets no metrics; undefined if it gets them. */
  whyRefused(socket: Socket): string | undefined {
    if (!this.#below.has(socket)) return this.#isEnforced ? 'expected https' : undefined;
    if (!this.#verifiesClients) return undefined;
    const secure = socket as TLSSocket;
    return secure.getPeerX509Certificate() ? whyUntrusted(secure) : 'expected a client certificate';
  }

  #secure(socket: Socket): Socket {
    const secure = new (tlsModule().TLSSocket)(socket, {
      isServer: true,
      secureContext: this.#certificates.context,
      requestCert: this.#verifiesClients,
      rejectUnauthorized: false,
    });
    // This undocumented event is the only report of a broken TLS record. If the socket stayed open,
    // Node would buffer all further input.
    secure.on('_tlsError', () => secure.destroy());
    this.#below.set(secure, socket);
    return secure;
  }
}
