/** Tests that a signal ends starts and sends at once, even if no server answers. */

import { getEventListeners } from 'node:events';
import { expect, test } from 'vitest';
import { withMessages } from '../../test/fakes/client/topic-t.ts';
import { Simulation } from '../../test/simulation/mod.ts';
import {
  Consumer,
  LiteConsumer,
  PopConsumer,
  Producer,
  Reader,
  type Runtime,
  TransactionProducer,
} from '../mod.ts';

const common = { nameServers: 'names:9876', group: 'g', topic: 'T', subscriptions: { T: '*' } };
const message = { topic: 'T', body: 'x' };

const calls: Record<string, (runtime: Runtime, signal: AbortSignal) => Promise<unknown>> = {
  consumer: (runtime, signal) => Consumer.start(runtime, { ...common, signal }),
  pop: (runtime, signal) => PopConsumer.start(runtime, { ...common, signal }),
  lite: (runtime, signal) => LiteConsumer.start(runtime, { ...common, signal }),
  reader: (runtime, signal) => Reader.start(runtime, { ...common, signal }),
  transactions: (runtime, signal) =>
    TransactionProducer.start(runtime, {
      ...common,
      topics: ['T'],
      checker: () => 'unknown',
      signal,
    }),
  send: (runtime, signal) => using(runtime, (one) => one.send(message, { signal })),
  batch: (runtime, signal) => using(runtime, (one) => one.sendBatch([message], { signal })),
  oneway: (runtime, signal) => using(runtime, (one) => one.sendOneway(message, { signal })),
  request: (runtime, signal) => using(runtime, (one) => one.request(message, { signal })),
};

async function using(runtime: Runtime, call: (producer: Producer) => Promise<unknown>) {
  await using producer = Producer.start(runtime, common);
  await call(producer);
}

test.each(Object.entries(calls))('%s rejects at once and leaves no timer', async (_name, call) => {
  const simulation = new Simulation(1);
  simulation.host('names').boot();
  const plain = simulation.host('client').boot();
  simulation.network.partition('client', 'names');
  const repeating = new Set<object>();
  const every: Runtime['clock']['every'] = (periodMs, run) => {
    const timer = plain.clock.every(periodMs, run);
    repeating.add(timer);
    return { cancel: () => void (repeating.delete(timer) && timer.cancel()) };
  };
  const clock = new Proxy(plain.clock, {
    get: (target, name: 'after' | 'every') =>
      name === 'every' ? every : (target[name] as typeof every | undefined)?.bind(target),
  });
  const stop = new AbortController();
  plain.clock.after(100, () => stop.abort(new Error('enough')));
  const startMs = simulation.nowMs;
  await expect(simulation.settle(call({ ...plain, clock }, stop.signal))).rejects.toThrow('enough');
  expect(simulation.nowMs - startMs).toBeLessThan(200);
  await simulation.settle(new Promise<void>((resolve) => plain.clock.after(30_000, resolve)));
  expect(repeating.size).toBe(0);
});

test('any number of waits put one listener on a signal, and none stays', () =>
  withMessages([], async ({ consume, nameServers, pass, runtime }) => {
    const { signal } = new AbortController();
    const count = () => getEventListeners(signal, 'abort').length;
    await using producer = Producer.start(runtime, { nameServers });
    const consumer = await consume({ subscriptions: { none: '*' } });
    const waits = Array.from({ length: 12 }).flatMap(() => [
      producer.send(message, { signal }),
      producer.request(message, { signal, timeoutMs: 500 }),
      consumer.messages({ signal }).next(),
    ]);
    const all = Promise.allSettled(waits);
    for (let turn = 0; turn < 100; turn++) {
      expect(count()).toBe(1);
      await pass(1);
    }
    await consumer.close();
    await all;
    expect(count()).toBe(0);
  }));
