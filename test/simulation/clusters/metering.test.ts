import { expect, test } from 'vitest';
import type { Broker } from '../../../broker/mod.ts';
import { Simulation } from '../simulation.ts';
import { meterBroker } from './metering.ts';
import { brokerProgram, SMALL_FILES } from './servers.ts';

test('a metered broker pays the present prices for records and keys', async () => {
  const simulation = new Simulation(1);
  const host = simulation.host('a');
  const runtime = host.boot();
  const started = new Promise<Broker>((resolve) => {
    void brokerProgram(host, SMALL_FILES, resolve)(runtime);
  });
  const { store } = await simulation.settle(started);
  meterBroker(host, { store });
  const visit = (): number => {
    for (let count = 0; count < 1000; count++) store.findRecord(1);
    store.topic('orders');
    store.light.find('%LMQ%one');
    return runtime.clock.monotonicMs() - simulation.nowMs;
  };
  expect(visit()).toBe(0);
  Object.assign(host.prices, { recordUs: 500, keyUs: 1000 });
  expect(visit()).toBeCloseTo(502);
});
