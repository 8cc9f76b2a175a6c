import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { RequestWindow, WAIT_MS_MAX, WAITING_MAX, WINDOW } from './request-window.ts';

function setUp() {
  const time = { nowMs: 0 };
  const refusals: string[] = [];
  const window = new RequestWindow({ monotonicMs: () => time.nowMs }, (kind) => {
    refusals.push(kind);
  });
  const begun: { group: string; end: () => void; fail: (error: Error) => void }[] = [];
  const ask = (count: number, group: string, broker = 'a') =>
    Array.from({ length: count }, () => {
      const request = () => new Promise<void>((end, fail) => begun.push({ group, end, fail }));
      return window.run(broker, group, request).catch((error: Error) => error.message);
    });
  return { time, refusals, begun, ask };
}

test('groups take turns at a full broker, also after failures, and other brokers do not wait', async () => {
  const { begun, ask } = setUp();
  void [...ask(WINDOW + 100, 'crowd'), ...ask(1, 'quiet'), ...ask(1, 'elsewhere', 'b')];
  expect(begun).toHaveLength(WINDOW + 1);

  begun[0]?.end();
  begun[1]?.fail(new Error('lost'));
  await nextTurn();

  expect(begun.slice(WINDOW).map(({ group }) => group)).toEqual(['elsewhere', 'crowd', 'quiet']);
});

test('beyond the limit only a group with none waiting may wait', async () => {
  const { refusals, ask } = setUp();
  void ask(WINDOW + WAITING_MAX, 'crowd');

  void ask(1, 'quiet');

  expect(await ask(1, 'crowd')[0]).toMatch(/too many requests/);
  expect(refusals).toEqual(['settlements']);
});

test('requests that have waited too long are not sent, and their places stay usable', async () => {
  const { time, begun, ask } = setUp();
  const late = ask(WINDOW + 10, 'crowd').slice(WINDOW);

  time.nowMs = WAIT_MS_MAX;
  for (const { end } of begun.splice(0)) end();

  expect(await Promise.all(late)).toEqual(late.map(() => expect.stringMatching(/too many/)));
  void ask(WINDOW + 1, 'crowd');
  expect(begun).toHaveLength(WINDOW);
});
