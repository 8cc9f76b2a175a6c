import { expect, test } from 'vitest';
import { AcceptTurns } from './accept-turns.ts';

/** Each accepted client costs `readMs` in every turn in which it is read. One is accepted a turn. */
function acceptBacklog(count: number, readMs: number, bytes = 100) {
  let nowMs = 0;
  let atEnd: (() => void)[] = [];
  const turns = new AcceptTurns({ now: () => nowMs, endOfTurn: (run) => void atEnd.push(run) });
  const clients: { isHeld: boolean; readAtMs: number; hold(isHeld: boolean): void }[] = [];
  let [longestWaitMs, holds] = [0, 0];
  while (clients.length < count || atEnd.length > 0) {
    for (const client of clients.filter(({ isHeld }) => !isHeld)) {
      longestWaitMs = Math.max(longestWaitMs, nowMs - client.readAtMs);
      client.readAtMs = nowMs += readMs;
      turns.noteInput(client, bytes);
    }
    if (clients.length < count) {
      clients.push({
        isHeld: false,
        readAtMs: (nowMs += 0.1),
        hold(isHeld) {
          this.isHeld = isHeld;
          holds++;
        },
      });
      turns.noteAccepted();
    }
    const due = atEnd;
    atEnd = [];
    for (const run of due) run();
  }
  return { tookMs: nowMs, longestWaitMs, holds, held: clients.filter(({ isHeld }) => isHeld) };
}

test('a backlog of busy clients is accepted in a second, and all are served meanwhile', () => {
  // With one connection in each full turn, it would take 50 s.
  const { tookMs, longestWaitMs, held } = acceptBacklog(1000, 0.1);
  expect(tookMs).toBeLessThan(1000);
  expect(longestWaitMs).toBeLessThan(250);
  expect(held).toEqual([]);
});

test('no connection is held while turns are short, for a single new one, or in a large message', () => {
  expect(acceptBacklog(100, 1, 65_536).holds).toBe(0);
  expect(acceptBacklog(100, 0.001).holds).toBe(0);
  expect(acceptBacklog(1, 50).holds).toBe(0);
});

test('a flood of connections that never ends leaves nine tenths of the time to connected clients', () => {
  let [nowMs, servedMs, accepted] = [0, 0, 0];
  const atEnd: (() => void)[] = [];
  const turns = new AcceptTurns({ now: () => nowMs, endOfTurn: (run) => void atEnd.push(run) });
  const busy = { isHeld: false, hold: (isHeld: boolean) => void (busy.isHeld = isHeld) };
  for (; nowMs < 60_000; accepted++) {
    if (!busy.isHeld) {
      nowMs += 50;
      servedMs += 50;
      turns.noteInput(busy, 100);
    }
    nowMs += 0.2;
    turns.noteAccepted();
    for (const run of atEnd.splice(0)) run();
  }
  expect(servedMs / nowMs).toBeGreaterThan(0.9);
  // One connection in each long turn would be 1,200.
  expect(accepted).toBeGreaterThan(20_000);
});
