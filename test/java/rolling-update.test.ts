/**
 * Java clients reach a group by a name and a load balancer, as on Kubernetes, while its brokers
 * restart in turn. With a name, they send no heartbeat on a new connection.
 */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import { check, describeViolations } from '../history/checker.ts';
import { longestPauseMs, longestQueuePauseMs } from '../history/figures.ts';
import { JavaClient } from '../history/java-client.ts';

const GROUP_PORT = 10_913;
const SETTLE_MS = 4000;
const PAUSE_MS_MAX = 2000;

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
  let target = '';
  using balancer = await startBalancer(() => target);
  const settings = [`groupListenPort=${GROUP_PORT}`, `groupAddress=localhost:${balancer.port}`];
  await using cluster = await ProcessCluster.start({
    groups: [{ name: 'a', replication: 'controllers', brokers: 2, settings }],
  });
  const master = cluster.requireMaster('a');
  const replica = cluster.server(master.name === 'a0' ? 'a1' : 'a0');
  target = replica.host.address;
  await using client = new JavaClient(`${cluster.folder}/java`, {
    nameServers: cluster.nameServers,
  });
  await client.resumed();
  await sleep(SETTLE_MS);
  const steps = [];
  for (const [what, broker, other] of [
    ['relaying replica', replica, master],
    ['master', master, replica],
  ] as const) {
    const fromMs = Date.now();
    target = other.host.address;
    await broker.stop();
    await cluster.heal();
    await sleep(SETTLE_MS);
    steps.push({ what, fromMs, untilMs: Date.now() });
  }
  const history = await client.finish();
  expect(describeViolations(check(history))).toEqual([]);
  for (const { what, fromMs, untilMs } of steps) {
    const producerMs = longestPauseMs(client.acknowledgements('default'), fromMs, untilMs);
    const consumerMs = longestQueuePauseMs(history, fromMs, untilMs);
    console.log(`restart of the ${what}`, { producerMs, consumerMs });
    expect.soft(Math.max(producerMs, consumerMs)).toBeLessThan(PAUSE_MS_MAX);
  }
});
