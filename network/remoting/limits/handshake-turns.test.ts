import { expect, test } from 'vitest';
import { HandshakeTurns } from './handshake-turns.ts';

function setUp(isAccepting?: () => boolean) {
  const ends: (() => void)[] = [];
  const clock = { monotonicMs: () => 0, endOfTurn: (run: () => void) => void ends.push(run) };
  const turns = new HandshakeTurns(clock, isAccepting);
  const served: string[] = [];
  const greet = (host: string) => {
    const state = { isPaused: false };
    const connection = {
      remote: { host, port: 1 },
      handTo: () => undefined,
      pause: () => void (state.isPaused = true),
      resume: () => void (state.isPaused = false),
    };
    const onData = (bytes: Buffer) => void served.push(String(bytes));
    const paced = turns.pace(connection, { onData, onDrain: () => {}, onClose: () => {} });
    paced.onData(Buffer.from(host));
    return { paced, state };
  };
  return { greet, served, endTurn: () => ends.shift()?.() };
}

test('a burst of handshakes takes many turns, and another host does not wait for it', () => {
  const { greet, served, endTurn } = setUp();
  for (let count = 0; count < 1000; count++) greet('crowd');
  const { state } = greet('other');
  expect([served.length, state.isPaused]).toEqual([40, true]);
  endTurn();
  expect([served.length, served.includes('other'), state.isPaused]).toEqual([80, true, false]);
});

test('handshakes wait while connections are accepted; one that has ended is forgotten', () => {
  let isAccepting = true;
  const { greet, served, endTurn } = setUp(() => isAccepting);
  greet('stays');
  greet('leaves').paced.onClose();
  endTurn();
  expect(served).toEqual([]);
  isAccepting = false;
  endTurn();
  expect(served).toEqual(['stays']);
});

test('input that waits at the end of the handshake is passed on at once', () => {
  const { greet, served } = setUp(() => true);
  const { paced, state } = greet('first request');
  paced.end();
  expect([served, state.isPaused]).toEqual([['first request'], false]);
});
