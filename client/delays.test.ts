import { expect, test } from 'vitest';
import { RemotingClient } from '../network/remoting/mod.ts';
import { brokerRequests } from '../protocol/mod.ts';
import { sleep } from '../runtime/mod.ts';
import { SimulatedCluster } from '../test/simulation/clusters/simulated-cluster.ts';
import { BROKER_A, NAME_SERVER, singleBrokers } from '../test/simulation/clusters/specs.ts';
import { Consumer } from './consumer/consumer.ts';
import { Producer } from './producer/producer.ts';

test('messages come at their time, unless they were taken back', () =>
  SimulatedCluster.run(singleBrokers(1), async ({ runtime }) => {
    const { clock } = runtime;
    const nameServers = NAME_SERVER;
    await using remoting = new RemotingClient(runtime);
    const { code } = brokerRequests.UPDATE_BROKER_CONFIG;
    const body = Buffer.from('recallMessageEnable=true');
    expect(await remoting.call(BROKER_A, { code, body })).toMatchObject({ code: 0 });
    await using producer = Producer.start(runtime, { nameServers });
    const startMs = clock.wallMs();
    const send = (text: string, delay: object) =>
      producer.send({ topic: 'orders', body: text, ...delay });
    await send('in four seconds', { delayMs: 4000 });
    await send('at a time', { deliverAt: new Date(startMs + 8000) });
    const { recallHandle = '' } = await send('never', { delayMs: 6000 });
    await producer.recall(recallHandle);
    const received: [text: string, seconds: number][] = [];
    await using _consumer = await Consumer.start(runtime, {
      nameServers,
      group: 'readers',
      subscriptions: { orders: '*' },
      startFrom: 'first',
      onMessage: ({ body: text, storeTimestamp }) => {
        received.push([text.toString(), Math.floor((storeTimestamp - startMs) / 1000)]);
      },
    });
    await sleep(clock, 20_000);
    expect(received).toEqual([
      ['in four seconds', 4],
      ['at a time', 8],
    ]);
  }));

test('two kinds of delay for one message are refused, and so is a time that is none', () =>
  SimulatedCluster.run(singleBrokers(1), async ({ runtime }) => {
    await using producer = Producer.start(runtime, { nameServers: NAME_SERVER });
    for (const wrong of [{ delayMs: 1, delayLevel: 1 }, { deliverAt: new Date('x') }]) {
      const sending = producer.send({ topic: 'orders', body: 'x', ...wrong });
      await expect(sending).rejects.toThrow(/one of delayMs, deliverAt and delayLevel/);
    }
  }));
