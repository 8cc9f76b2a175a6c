import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { sleep } from '../../runtime/mod.ts';
import { BROKER, slowBroker } from '../../test/fakes/operator/slow-broker.ts';
import { runsOf } from '../../test/levels/level.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { AnswerTimeouts } from './call-kinds.ts';
import { liveAccess } from './live-access.ts';

test('a slow process is heard at every poll and takes changes, also after it was silent', () =>
  fc.assert(
    fc.asyncProperty(fc.integer({ min: 1, max: 8000 }), fc.nat(12), (slowMs, silences) =>
      simulated(1, async (runtime) => {
        let delayMs = 600_000;
        await using _broker = await slowBroker(runtime, () => delayMs);
        await using access = liveAccess(runtime);
        for (let poll = 0; poll < silences; poll++) await access.brokerConfig(BROKER);
        await sleep(runtime.clock, 15_000);
        delayMs = slowMs;
        await access.brokerConfig(BROKER);
        await sleep(runtime.clock, 10_000);
        for (let poll = 0; poll < 3; poll++) {
          expect(await access.brokerConfig(BROKER)).toEqual({ brokerName: 'slow' });
        }
        expect(await access.updateBrokerConfig(BROKER, { a: 'b' })).toBe('done');
      }),
    ),
    { numRuns: runsOf(30) },
  ));

test('a silent process delays only its first poll by more than half a second', () =>
  simulated(2, async (runtime) => {
    await using _broker = await slowBroker(runtime, () => 600_000);
    await using access = liveAccess(runtime);
    const startMs = runtime.clock.monotonicMs();
    for (let poll = 0; poll < 41; poll++) expect(await access.brokerConfig(BROKER)).toBeUndefined();
    expect(runtime.clock.monotonicMs() - startMs).toBeLessThan(2000 + 40 * 500 + 100);
  }));

test('one quick answer does not end the patience with a slow process, but many do', () => {
  const timeouts = new AnswerTimeouts();
  timeouts.onAnswer('a', 4000);
  timeouts.onAnswer('a', 1);
  expect(timeouts.waitMsFor('a')).toBeGreaterThan(7000);
  for (let count = 0; count < 30; count++) timeouts.onAnswer('a', 1);
  expect([timeouts.waitMsFor('a'), timeouts.findLongerMs('a')]).toEqual([2000, undefined]);
});

test('at most a thousand silent processes are remembered', () => {
  const timeouts = new AnswerTimeouts();
  for (let index = 0; index <= 1_000; index++) timeouts.onSilence(`${index}`);
  expect(timeouts.waitMsFor('0')).toBe(2_000);
  expect(timeouts.waitMsFor('1')).toBe(500);
});
