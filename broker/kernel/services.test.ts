import { expect, test } from 'vitest';
import { brokerConfig } from '../../test/fakes/broker-world.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { features } from '../features.ts';
import { startBroker } from '../main.ts';
import type { OpenFeature, Service, Stage } from './hooks.ts';
import type { Kernel } from './kernel.ts';
import { startServices } from './services.ts';

function recorder() {
  const events: string[] = [];
  const service = (name: string): Service => ({
    start: () => void events.push(`start ${name}`),
    stop: () => void events.push(`stop ${name}`),
  });
  return { events, service };
}

test('services stop in the reverse order, and a stop waits only for an asynchronous one', async () => {
  const { events, service } = recorder();
  const slow = Promise.withResolvers<void>();
  const stop = startServices([
    service('a'),
    { stop: () => slow.promise },
    ...['b', 'c'].map(service),
  ]);
  expect(events.splice(0)).toEqual(['start a', 'start b', 'start c']);
  const stopping = stop();
  expect(events).toEqual(['stop c', 'stop b']);
  await Promise.resolve();
  expect(events).not.toContain('stop a');
  slow.resolve();
  await stopping;
  expect(events).toContain('stop a');
});

test('each stage stops while the parts that it needs still run', () =>
  simulated(1, async (runtime) => {
    const stops: string[] = [];
    const note = (name: string) => ({ start: () => undefined, stop: () => void stops.push(name) });
    const watch = <Name extends string>(
      name: string,
      part: Record<Name, unknown>,
      method: Name,
    ) => {
      const original = part[method] as (...values: unknown[]) => unknown;
      part[method] = (...values: unknown[]) => {
        stops.push(name);
        return original.apply(part, values);
      };
    };
    const stages: Stage[] = [
      'ports',
      'files',
      'background',
      'redirected',
      'lastAnswers',
      'serving',
    ];
    const openSpy: OpenFeature<Kernel> = (kernel) => {
      for (const name of ['admission', 'registration', 'intake', 'journal', 'metadata'] as const) {
        watch(name, kernel[name], 'stop');
      }
      watch('otherBrokers', kernel.otherBrokers, 'close');
      watch('store', kernel.store, 'close');
      kernel.role.whileMaster(note('role'));
      return {
        services: Object.fromEntries(stages.map((stage) => [stage, note(stage)])),
        listen: (server) => Promise.resolve(watch('server', server, 'close')),
      };
    };
    const broker = await startBroker(runtime, brokerConfig([]), {
      features: [...features, openSpy],
    });
    await broker.close();
    expect(stops).toEqual([
      'admission',
      'serving',
      'registration',
      'lastAnswers',
      'role',
      'redirected',
      'intake',
      'background',
      'server',
      'files',
      'journal',
      'metadata',
      'otherBrokers',
      'store',
      'ports',
    ]);
  }));
