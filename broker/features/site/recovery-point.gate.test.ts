import { expect, test } from 'vitest';
import type { SitePair } from '../../../test/fakes/site-pair.ts';
import { startSites } from '../../../test/fakes/site-pair.ts';

const HOUR_MS = 3_600_000;
const reportOf = (pair: SitePair, name: string) => pair.server(name).running.broker?.site?.report;

async function ageAfter(pair: SitePair, ms: number): Promise<number> {
  await pair.simulation.run(ms);
  return pair.runtime.clock.wallMs() - (reportOf(pair, 'west-a')?.completeUntilMs ?? NaN);
}

test('a clock that is ahead at one site, or was, never puts the reported time ahead', async () => {
  const pair = await startSites();
  for (const name of ['east-a', 'west-a']) {
    for (const jumpMs of [HOUR_MS, -HOUR_MS]) {
      pair.server(name).host.jumpClock(jumpMs);
      await pair.send('east-a');
      for (let step = 0; step < 12; step++) {
        expect(await ageAfter(pair, 100)).toSatisfy((ms: number) => ms >= 0 && ms < 1000);
      }
    }
  }
});

test('an idle primary keeps the time current without writing, while its controllers answer', async () => {
  const pair = await startSites();
  const logEnd = reportOf(pair, 'east-a')?.logEnd;
  expect(await ageAfter(pair, 4000)).toBeLessThan(1000);
  expect(reportOf(pair, 'east-a')?.logEnd).toBe(logEnd);
  pair.server('controller0').kill();
  expect(await ageAfter(pair, 3000)).toBeLessThan(1500);
  pair.simulation.network.partition('east-a', 'west-a');
  expect(await ageAfter(pair, 2000)).toBeGreaterThanOrEqual(2000);
});

test('a master that may have a successor cannot move the time', async () => {
  const pair = await startSites({ east: ['allAckInSyncStateSet=true'] });
  pair.startBroker('east', 'b', ['brokerName=a', 'otherSiteAddr=west-a:10911']);
  expect(await ageAfter(pair, 2000)).toBeLessThan(1000);
  for (const name of ['controller0', 'east-b']) pair.simulation.network.partition('east-a', name);
  pair.simulation.network.partition('east-b', 'west-a');
  expect(await ageAfter(pair, 3000)).toBeGreaterThanOrEqual(3000);
});
