import { expect, test } from 'vitest';
import { startOrder, startServices } from './lifecycle.ts';

function recorder() {
  const events: string[] = [];
  const service = <Name extends string = never>(name: string, ...after: Name[]) => ({
    after,
    start: () => void events.push(`start ${name}`),
    stop: () => void events.push(`stop ${name}`),
  });
  return { events, service };
}

test('a service starts after those that it names, and stops before them', async () => {
  const { events, service } = recorder();
  const stop = startServices({ a: service('a', 'c'), b: service('b'), c: service('c', 'b') });
  expect(events.splice(0)).toEqual(['start b', 'start c', 'start a']);
  await stop();
  expect(events).toEqual(['stop a', 'stop c', 'stop b']);
});

test('services without a required order keep the order of the table', () => {
  const free = { after: [] };
  expect(startOrder({ c: free, a: free, b: free })).toEqual(['c', 'a', 'b']);
});

test('a stop waits only for a service that stops asynchronously', async () => {
  const { events, service } = recorder();
  const slow = Promise.withResolvers<void>();
  const stop = startServices({
    a: service('a'),
    slow: { after: [], stop: () => slow.promise },
    b: service('b'),
    c: service('c'),
  });
  events.length = 0;
  const stopping = stop();
  expect(events).toEqual(['stop c', 'stop b']);
  await Promise.resolve();
  expect(events).not.toContain('stop a');
  slow.resolve();
  await stopping;
  expect(events).toContain('stop a');
});

test('services that wait for each other are refused before any of them starts', () => {
  const { events, service } = recorder();
  const services = { a: service('a'), b: service('b', 'c'), c: service('c', 'b') };
  expect(() => startServices(services)).toThrow('in a circle');
  expect(events).toEqual([]);
});
