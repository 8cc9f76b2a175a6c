import { expect, test } from 'vitest';
import { timeText } from '../../kube/mod.ts';
import { findDoneRequest, noteStandby } from './standby.ts';

const user = (request: string, status?: object) =>
  ({ metadata: { annotations: { 'gantrymq.io/replace-password': request } }, status }) as never;

function look(status: object | undefined, nowMs: number, more = {}) {
  const site = { checkedAt: timeText(nowMs), groups: [{ role: 'Standby' }], ...more };
  return noteStandby(user('a', status), { site } as never, nowMs).status;
}

test('a request is done only if the primary is seen to serve a while after it', () => {
  const first = look(undefined, 0);
  for (const status of [
    look(first, 29_000),
    look(first, 30_000, { promotion: {} }),
    look(first, 30_000, { groups: [{}] }),
  ]) {
    expect(findDoneRequest(user('a', status))).toBeUndefined();
  }
  const done = look(look(first, 30_000), 40_000, { promotion: {} });
  expect(['a', 'b'].map((one) => findDoneRequest(user(one, done)))).toEqual(['a', undefined]);
});
