import { expect, test } from 'vitest';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { digestOf } from './accounts.ts';
import { PasswordChecks } from './password-checks.ts';

function open(runtime: Runtime) {
  const { clock } = runtime;
  const hashes = { count: 0, running: 0, isVerified: false };
  const checks = new PasswordChecks(runtime, {
    grantsOfAccount: (_name, digest) =>
      hashes.isVerified && digest.equals(digestOf('right')) ? [{ role: 'viewer' }] : [],
    verify: async (_name, password) => {
      hashes.count++;
      expect(++hashes.running).toBe(1);
      await sleep(clock, 100);
      hashes.running--;
      hashes.isVerified ||= password === 'right';
    },
  });
  const attempt = async (password: string, name = 'ann', client = '192.0.2.1') => {
    const startMs = clock.monotonicMs();
    const answer = await checks.isRight(name, password, client).catch(String);
    return [answer, clock.monotonicMs() - startMs > 5000 ? 'slow' : 'quick'].join(' ');
  };
  const giveUp = (password: string, afterMs: number) => {
    const closing = new AbortController();
    clock.after(afterMs, () => closing.abort());
    return checks.isRight('ann', password, '192.0.2.1', closing.signal).catch(String);
  };
  return { attempt, giveUp, hashes };
}

test('beside a guesser at its source the right password is slow, and elsewhere it is quick', () =>
  simulated(1, async (runtime) => {
    const { attempt } = open(runtime);
    for (let guess = 0; guess < 8; guess++) {
      expect(await attempt(`${guess}`)).toBe(guess < 5 ? 'false quick' : 'false slow');
    }
    expect(await attempt('right', 'ann', '192.0.2.2')).toBe('true quick');
    const answers = await Promise.all([
      attempt('wrong'),
      attempt('right'),
      attempt('right', 'bob'),
    ]);
    expect(answers).toEqual(['false slow', 'true slow', 'true quick']);
  }));

test.each([
  ['passwords', (at: number) => [`${at}`], 8],
  ['names', (at: number) => ['wrong', `${at}`], 16],
  ['sources', (at: number) => ['wrong', 'ann', `192.0.2.${at}`], 128],
])('of 200 attempts at once with different %s, few are checked', (_what, argumentsOf, count) =>
  simulated(1, async (runtime) => {
    const { attempt, hashes } = open(runtime);
    const all = Array.from({ length: 200 }, (_, at) => attempt(...(argumentsOf(at) as [string])));
    const answers = await Promise.all(all);
    expect(answers.filter((one) => one.startsWith('false'))).toHaveLength(count);
    expect([hashes.count, answers.at(-1)]).toEqual([count, expect.stringContaining('Too many')]);
  }),
);

test('all requests of a script cost one hash', () =>
  simulated(1, async (runtime) => {
    const { attempt, hashes } = open(runtime);
    const answers = await Promise.all(Array.from({ length: 50 }, () => attempt('right')));
    expect(new Set([...answers, await attempt('right')])).toEqual(new Set(['true quick']));
    expect(hashes.count).toBe(1);
  }));

test('an attempt that leaves before its turn is not checked, and keeps nobody out', () =>
  simulated(1, async (runtime) => {
    const { attempt, giveUp, hashes } = open(runtime);
    for (let guess = 0; guess < 20; guess++) {
      void giveUp(`${guess}`, 50);
      await sleep(runtime.clock, 60);
    }
    void giveUp('right', 50);
    expect([await attempt('right'), hashes.count]).toEqual(['true slow', 6]);
  }));
