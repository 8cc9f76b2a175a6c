/**
 * An address on which the present master of a group listens. RocketMQ's clients request routes only
 * every 30 seconds; if the address stays the same, they need no new route after a failover.
 */
import type { ListenerOptions, RemotingServer } from '../../remoting/mod.ts';
import {
  type Address,
  formatAddress,
  NetworkError,
  type Runtime,
  sleep,
} from '../../runtime/mod.ts';

/** The former master may hold the address a little longer. */
const RETRY_MS = 20;

/** A service of the master. */
export function holdGroupAddress({ clock, log }: Runtime, server: RemotingServer, at: Address) {
  let wanted: ListenerOptions | undefined;
  const listen = async (options: ListenerOptions): Promise<void> => {
    wanted = options;
    for (let attempt = 0; wanted === options; attempt++) {
      try {
        await server.alsoListen(options);
        if (wanted !== options) await server.stopListening(options);
        return;
      } catch (error) {
        if (!(error instanceof NetworkError)) throw error;
        const facts = { address: formatAddress(at), reason: error.message };
        if (attempt === 0) log.warn('Cannot take the address of the group yet', facts);
        await sleep(clock, RETRY_MS);
      }
    }
  };
  return {
    // Shared, because a frozen former master cannot release the address.
    start: (): void => void listen({ address: { ...at, isShared: true } }),
    /** Clients that came by this address are disconnected, and find the next master there. */
    stop(): void {
      if (wanted !== undefined) void server.stopListening(wanted);
      wanted = undefined;
    },
  };
}
