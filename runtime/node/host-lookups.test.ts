import type { LookupAddress } from 'node:dns';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { HostLookups } from './host-lookups.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const at = (address: string): LookupAddress[] => [{ address, family: 4 }];

function resolver() {
  const open = new Map<string, PromiseWithResolvers<LookupAddress[]>>();
  const asked: string[] = [];
  const lookups = new HostLookups((host) => {
    const lookup = Promise.withResolvers<LookupAddress[]>();
    asked.push(host);
    open.set(host, lookup);
    return lookup.promise;
  });
  return {
    asked,
    ask: (host: string) =>
      lookups.addressesOf(host).then(
        ([first]) => first?.address,
        (error: NodeJS.ErrnoException) => error.code,
      ),
    answer: async (host: string, answer: string) => {
      await vi.advanceTimersByTimeAsync(0);
      if (!answer.startsWith('E')) open.get(host)?.resolve(at(answer));
      else open.get(host)?.reject(Object.assign(new Error(answer), { code: answer }));
      await vi.advanceTimersByTimeAsync(0);
    },
  };
}

test('callers share the lookup of a name, and the next caller gets a new answer', async () => {
  const { answer, ask, asked } = resolver();
  const both = Promise.all([ask('a'), ask('a')]);
  await answer('a', '10.0.0.1');
  expect(await both).toEqual(['10.0.0.1', '10.0.0.1']);
  const next = ask('a');
  await answer('a', '10.0.0.2');
  expect([await next, asked]).toEqual(['10.0.0.2', ['a', 'a']]);
});

test('a name keeps its last address while DNS is silent, but not once it is gone', async () => {
  const { answer, ask } = resolver();
  void ask('a');
  await answer('a', '10.0.0.1');
  const slow = ask('a');
  await vi.advanceTimersByTimeAsync(250);
  expect(await slow).toBe('10.0.0.1');
  for (const [code, expected] of [
    ['EAI_AGAIN', '10.0.0.1'],
    ['ENOTFOUND', 'ENOTFOUND'],
    ['EAI_AGAIN', 'EAI_AGAIN'],
  ] as const) {
    const result = ask('a');
    await answer('a', code);
    expect(await result).toBe(expected);
  }
});

test('names that got no answer take turns, and do not delay other names', async () => {
  const { answer, ask, asked } = resolver();
  for (const host of ['a', 'b']) {
    void ask(host);
    await answer(host, 'EAI_AGAIN');
  }
  asked.length = 0;
  for (const host of ['a', 'b', 'c']) void ask(host);
  await vi.advanceTimersByTimeAsync(0);
  expect(asked.toSorted()).toEqual(['a', 'c']);
  await answer('a', 'EAI_AGAIN');
  expect(asked.toSorted()).toEqual(['a', 'b', 'c']);
});
