/** One address in front of several servers, like a Service of Kubernetes. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';

/** Passes each new connection to the next of `targets`. The caller may change that set. */
export async function startBalancer(
  address: string,
  targets: ReadonlySet<string>,
): Promise<Disposable> {
  let turn = 0;
  const server = createServer({ noDelay: true }, (client) => {
    const target = [...targets][turn++ % targets.size];
    if (target === undefined) client.destroy();
    else {
      pipeline(client, connect({ ...split(target), noDelay: true }), client, () =>
        client.destroy(),
      );
    }
  });
  await once(server.listen(split(address)), 'listening');
  return { [Symbol.dispose]: () => void server.close() };
}

function split(address: string): { host: string; port: number } {
  const [host = '', port] = address.split(':');
  return { host, port: Number(port) };
}
