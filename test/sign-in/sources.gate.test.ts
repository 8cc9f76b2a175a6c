/** Rules and the wait after failures rely on the address of a client. */
import { expect, test } from 'vitest';
import { World } from './world.ts';

test.each([
  ['no proxyProtocolSenders, as with the operator', [], 'has no permission'],
  ['all peers as proxyProtocolSenders', ['proxyProtocolSenders=0.0.0.0/0'], 'OK'],
])('a PROXY header counts only from a listed peer: %s', (_, settings, expected) =>
  World.run([], settings, async (it) => {
    const user = await it.cluster.addUser('user', 'Allow Pub Topic:* 192.0.2.0/24');
    const runtime = it.cluster.simulation.host('elsewhere').boot();
    const dial = runtime.network.dial.bind(runtime.network);
    runtime.network.dial = async (...how) => {
      const connection = await dial(...how);
      connection.write(Buffer.from('PROXY TCP4 192.0.2.7 10.0.0.1 5000 10911\r\n'));
      return connection;
    };
    // A slave puts its own header first, and the master reads no second one.
    await expect(it.sendOnce('slave', user, runtime)).rejects.toThrow('closed');
    for (const way of ['master', 'proxy', 'gRPC', 'HTTP'] as const) {
      expect(await it.sendOnce(way, user, runtime), way).toContain(expected);
    }
  }),
);
