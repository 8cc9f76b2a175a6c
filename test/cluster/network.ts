/** Where real processes listen. Each host gets an address of its own when it is first asked for. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

export interface Host {
  readonly address: string;
  /** The network namespace in which its processes run; by default that of the test. */
  readonly namespace?: string;
}

export interface Network extends Disposable {
  host(name: string): Host;
}

const CLAIM_PORT = 9000;

/**
 * On the loopback interface, which needs no rights and has no faults. It takes a subnet that no other
 * test uses, and keeps others out by listening on its last address.
 */
export async function loopback(): Promise<Network> {
  for (let number = 0; number < 256; number++) {
    const subnet = `127.80.${number}`;
    const claim = await tryToListen(`${subnet}.254`);
    if (claim === undefined) continue;
    const hosts = new Map<string, Host>();
    const next = (): Host => ({ address: `${subnet}.${hosts.size + 1}` });
    return {
      host: (name) => hosts.getOrInsertComputed(name, next),
      [Symbol.dispose]: () => void claim.close(),
    };
  }
  throw new Error('Cannot make a network: all subnets of 127.80.0.0/16 are in use');
}

async function tryToListen(address: string): Promise<Server | undefined> {
  const server = createServer().listen(CLAIM_PORT, address).unref();
  try {
    await once(server, 'listening');
    return server;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return undefined;
    throw error;
  }
}
