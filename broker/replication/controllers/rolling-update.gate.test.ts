/** Clients at the group port while all brokers restart in turn, on simulated hosts. */
import { expect, test } from 'vitest';
import { answer, RemotingClient } from '../../../network/remoting/mod.ts';
import { brokerRequests, clientRequests, PULL_FLAG, responseCodes } from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import { pullHeader } from '../../../test/fakes/broker-world.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { GroupClient } from '../../../test/simulation/life/group-client.ts';

const SETTINGS = ['groupListenPort=10913'];
const RUNNING_INFO = JSON.stringify({
  properties: { clientIP: '10.0.0.7', instanceName: '1' },
  subscriptionSet: [{ topic: 'orders', subString: '*' }],
});

/** `pausesMs` has the longest pause of a producer, and of a push consumer without heartbeats. */
async function startClients() {
  const group = new Group(1);
  group.size = 3;
  for (const host of group.brokers) group.start(host, SETTINGS);
  await group.heal();
  await group.send('orders');
  const { simulation } = group;
  const order = group.roles.toReversed();
  // The load balancer always chooses the first.
  const address = () => `${order[0]?.name}:10913`;
  const runtime = simulation.host('application').boot();
  const producer = new GroupClient(runtime, () => [address()]);
  const consumer = new RemotingClient(runtime, {
    onRequest(command, connection) {
      if (command.code !== clientRequests.GET_CONSUMER_RUNNING_INFO.code) return;
      answer(command, { code: 0, body: Buffer.from(RUNNING_INFO) }, connection);
    },
  });
  const [sent, delivered] = [[simulation.nowMs], [simulation.nowMs]];
  runtime.clock.every(100, () => {
    void producer.send('orders', 'x').then((offset) => offset && sent.push(simulation.nowMs));
  });
  const consume = async (): Promise<never> => {
    const { code, request } = brokerRequests.PULL_MESSAGE;
    for (let queueOffset = 0; ;) {
      const fields = request.encode(
        pullHeader({ queueOffset, sysFlag: PULL_FLAG.suspend, suspendTimeoutMillis: 15_000 }),
      );
      const got = await consumer.call(address(), { code, fields }).catch(() => undefined);
      if (got?.code === responseCodes.SUCCESS) delivered.push(simulation.nowMs);
      const next = got?.fields['nextBeginOffset'];
      if (next !== undefined) queueOffset = Number(next);
      // The waits of the Java client.
      else await sleep(runtime.clock, got?.code === responseCodes.FLOW_CONTROL ? 20 : 1000);
    }
  };
  void consume();
  await simulation.run(500);
  const pausesMs = () =>
    [sent, delivered].map((times) =>
      Math.max(...times.map((ms, at) => (times[at + 1] ?? simulation.nowMs) - ms)),
    );
  return { group, order, pausesMs };
}

test('no client pauses for two seconds while the brokers restart in turn', async () => {
  const { group, order, pausesMs } = await startClients();
  for (const host of order.slice()) {
    await group.stop(host);
    order.shift();
    order.push(host);
    group.start(host, SETTINGS);
    await group.heal();
    await group.simulation.run(2100);
  }
  expect(Math.max(...pausesMs())).toBeLessThan(2000);
});

test('a hand-over does not make a push consumer wait as after an error', async () => {
  const { group, pausesMs } = await startClients();
  const { simulation } = group;
  const tool = new GroupClient(simulation.host('tool').boot(), () => [
    `${group.master.name}:10911`,
  ]);
  expect(await simulation.settle(tool.ask('HAND_OVER', {}))).toMatchObject({ code: 0 });
  await simulation.run(1200);
  expect(Math.max(...pausesMs())).toBeLessThan(800);
});

test.each([0, 1])('a pull that crosses a hand-over is answered, with %i hops', async (hops) => {
  const { group } = await startClients();
  const [{ master, simulation }, entry] = [group, group.roles[hops]];
  const client = new RemotingClient(simulation.host('reader').boot());
  const connection = await simulation.settle(client.connect(`${entry?.name}:10913`));
  const { code, request } = brokerRequests.PULL_MESSAGE;
  const pull = { code, fields: request.encode(pullHeader({})) };
  await simulation.settle(connection.call(pull, 1000));
  await simulation.settle(group.ask(master, { code: brokerRequests.HAND_OVER.code }));
  await simulation.run(50);
  const late = await simulation.settle(connection.call(pull, 1000));
  expect(late.code).toBe(responseCodes.FLOW_CONTROL);
});
