import { expect, test } from 'vitest';
import { sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { PacedRefusals } from './paced-refusals.ts';

test.each([
  [10, 30],
  [100_000, 60_000],
])('%i refusals leave in their order within %i ms, in a twentieth of the time', (count, limitMs) =>
  simulated(1, async ({ clock }) => {
    let workMs = 0;
    const nowMs = () => clock.monotonicMs() + workMs;
    const refusals = new PacedRefusals({ monotonicMs: nowMs, after: clock.after.bind(clock) });
    const [startMs, sent] = [nowMs(), [] as number[]];
    const refusalOf = (index: number) => ({
      sendRefusal() {
        workMs += 0.02;
        sent.push(index);
      },
    });
    const gone = refusalOf(-1);
    refusals.add(gone);
    for (let index = 0; index < count; index++) refusals.add(refusalOf(index));
    refusals.delete(gone);
    while (sent.length < count && nowMs() - startMs < limitMs) await sleep(clock, 1);
    expect(sent).toEqual(Array.from({ length: count }, (_, index) => index));
    expect(workMs).toBeLessThan((nowMs() - startMs) / 20);
  }),
);
