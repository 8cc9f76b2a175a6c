/** The real network with TLS on every connection. To its users it must be a network like any other. */
import { clientTls, overTls, serveTls } from '../../network/remoting/mod.ts';
import { Certificates, type Network } from '../../runtime/mod.ts';
import { authority, writeServerFiles } from '../fakes/certificates.ts';
import { inNode, type World } from './worlds.ts';

export function inNodeWithTls(body: (world: World) => Promise<void>): Promise<void> {
  return inNode(({ runtime, folder }) => {
    const tls = {
      certificates: new Certificates(runtime, writeServerFiles(runtime, folder)),
      isEnforced: true,
      clientCertificate: 'none',
      verifiesClients: false,
    } as const;
    const handshake = { clock: runtime.clock, offersHttp2: false, onFailed() {} };
    const network: Network = {
      ...overTls(runtime, clientTls({ trusted: authority })).network,
      listen: (address, onSecure) =>
        runtime.network.listen(address, (connection) => ({
          onData: (bytes) => serveTls(connection, bytes, tls, { ...handshake, onSecure }),
          onDrain() {},
          onClose() {},
        })),
    };
    return body({ runtime: { ...runtime, network }, folder });
  });
}
