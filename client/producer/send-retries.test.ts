import { expect, test } from 'vitest';
import { NetworkError } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { SendRetries } from './send-retries.ts';

const refused = new NetworkError('Refused', 'nothing listens there');
const broken = new NetworkError('Reset', 'the connection broke');
const alone = { hasRoute: true, mayGoElsewhere: false };

test('only messages that left use up tries; the others wait a little longer each time', async () => {
  await simulated(1, ({ clock }) => {
    const tries = new SendRetries(clock, { triesMax: 2, timeoutMs: 3000 });
    const pauses = Array.from({ length: 6 }, () => tries.pauseAfter(refused, alone));
    expect(pauses).toEqual([50, 100, 150, 200, 250, 250]);
    expect(tries.pauseAfter(broken, alone)).toBe(0);
    expect(tries.isLast).toBe(true);
    expect(() => tries.pauseAfter(broken, alone)).toThrow(broken);
    return Promise.resolve();
  });
});

test('nothing waits if there is another broker, or no route', async () => {
  await simulated(1, ({ clock }) => {
    const tries = new SendRetries(clock, { triesMax: 2, timeoutMs: 3000 });
    expect(tries.pauseAfter(refused, { hasRoute: true, mayGoElsewhere: true })).toBe(0);
    const lost = { hasRoute: false, mayGoElsewhere: false };
    expect(tries.pauseAfter(refused, lost)).toBe(0);
    expect(() => tries.pauseAfter(refused, lost)).toThrow(refused);
    return Promise.resolve();
  });
});
