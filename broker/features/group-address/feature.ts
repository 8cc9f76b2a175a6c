/** Gives clients one address that always leads to the current master of the group. */
import { connectionsMaxOf, plainOf, type RemotingServer } from '../../../network/remoting/mod.ts';
import { parseAddress } from '../../../runtime/mod.ts';
import type { Feature } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { ElectionNotices } from './election-notices.ts';
import { GroupPort, holdGroupAddress } from './group-port.ts';
import { withRedirects } from './redirects.ts';

export function openGroupAddress(kernel: Kernel): Feature {
  const { config, replication, role, runtime } = kernel;
  if (!replication.hasElections) return {};
  if (config.groupListenPort !== 0) return serveGroupPort(kernel);
  const groupAddress = parseAddress(config.groupAddress);
  if (groupAddress === undefined) return {};
  return {
    listen(server) {
      role.whileMaster(holdGroupAddress(runtime, server, groupAddress));
      return Promise.resolve();
    },
  };
}

function serveGroupPort(kernel: Kernel): Feature {
  const { config, features, noteRefusal, replication, role, runtime } = kernel;
  let listening: { readonly server: RemotingServer; readonly port: GroupPort } | undefined;
  return {
    async listen(server) {
      // The group port uses no TLS itself. It relays raw bytes, including the clients' TLS handshakes.
      const { clock, disk, network } = plainOf(runtime);
      const port = new GroupPort({
        clock,
        network,
        address: { host: config.bindAddress, port: config.groupListenPort },
        server,
        config,
        role,
        replication,
        notices: new ElectionNotices(kernel),
        // Relays may use half of the open files. Each needs two sockets, hence a quarter. The other
        // half is left for the broker's own clients.
        relaysMax: connectionsMaxOf(disk, 1 / 4),
        noteRefusal,
      });
      await port.listen();
      listening = { server, port };
    },
    intercept(next) {
      const hasRoom = (): boolean => listening?.server.isHalfFull === false;
      const releasePolls: Feature['releaseHeld'] = (connection) => {
        for (const release of features.all('releaseHeld')) release(connection);
      };
      return withRedirects({ ...kernel, hasRoom, releasePolls }, next);
    },
    services: { ports: { stop: () => listening?.port.close() } },
    onElected: () => listening?.port.onElected(),
    onCutOff: () => listening?.port.onCutOff(),
  };
}
