/**
 * Java clients reach a group by a name and a load balancer, as on Kubernetes, while its brokers
 * restart in turn. With a name, they send no heartbeat on a new connection.
 */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Ledger } from '../chaos/ledger.ts';
import { startController, waitForMaster } from '../processes/controller.ts';
import { startBroker, startNameServer } from '../processes/gantry.ts';
import { Scratch } from '../processes/scratch.ts';

const CONTROLLER = '127.0.187.8:9878';
const NAME_SERVER = '127.0.187.9:9876';
const GROUP_PORT = 10_913;
const SETTLE_MS = 4000;
const PAUSE_MS_MAX = 2000;

const hostOf = (index: number): string => `127.0.187.${index + 1}`;

async function startBalancer(target: () => string) {
  const server = createServer({ noDelay: true }, (client) => {
    const broker = connect({ port: GROUP_PORT, host: target(), noDelay: true });
    client.on('error', () => broker.destroy()).pipe(broker);
    broker.on('error', () => client.destroy()).pipe(client);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as { port: number };
  return { port, [Symbol.dispose]: () => void server.close() };
}

test('a rolling update pauses no producer and no push consumer for long', async () => {
  using scratch = new Scratch();
  await using _names = await startNameServer(NAME_SERVER, `${scratch.path}/names`);
  await using _controller = startController(CONTROLLER, `${scratch.path}/controller`);
  let target = 1;
  using balancer = await startBalancer(() => hostOf(target));
  await using open = new AsyncDisposableStack();
  const start = async (index: number, inSync = 2) => {
    const options = {
      brokerName: 'broker-a',
      enableControllerMode: 'true',
      controllerAddr: CONTROLLER,
      allAckInSyncStateSet: 'true',
      groupListenPort: GROUP_PORT,
      groupAddress: `localhost:${balancer.port}`,
    };
    const [address, folder] = [`${hostOf(index)}:10911`, `${scratch.path}/${index}`];
    const broker = open.use(
      await startBroker({ address, folder, nameServer: NAME_SERVER, options }),
    );
    await waitForMaster(CONTROLLER, 'broker-a', inSync);
    return broker;
  };
  const brokers = [await start(0, 1), await start(1)];
  await using ledger = new Ledger({ nameServer: NAME_SERVER }, scratch.path, 100);
  await ledger.resumed();
  await sleep(SETTLE_MS);
  const steps = [];
  for (const [what, index] of [
    ['relaying slave', 1],
    ['master', 0],
  ] as const) {
    const fromMs = Date.now();
    target = 1 - index;
    await brokers[index]?.process.stop('SIGTERM');
    await start(index);
    await sleep(SETTLE_MS);
    steps.push({ what, fromMs, untilMs: Date.now() });
  }
  expect(await ledger.close()).toMatchObject({ lost: 0, disordered: 0 });
  for (const { what, fromMs, untilMs } of steps) {
    for (const client of ['default', 'consumer'] as const) {
      const pauseMs = ledger.longestPauseMs(client, fromMs, untilMs);
      console.log(`restart of the ${what}: client "${client}" pauses ${pauseMs} ms`);
      expect.soft(pauseMs).toBeLessThan(PAUSE_MS_MAX);
    }
  }
});
