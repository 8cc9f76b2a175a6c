import { expect, test } from 'vitest';
import type { Clock } from '../../runtime/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { TurnCache } from './limits/costly-requests.ts';
import { type Flushable, type PausedInput, Turn, type TurnHooks } from './turn.ts';

/** Ends of turns when the test says so. */
class Ends implements Pick<Clock, 'endOfTurn'> {
  asked: (() => void)[] = [];

  monotonicMs(): number {
    return 0;
  }

  endOfTurn(run: () => void): void {
    this.asked.push(run);
  }

  /** Runs the ends that were asked for; says how many. */
  run(): number {
    const asked = this.asked.splice(0);
    for (const run of asked) run();
    return asked.length;
  }
}

function turnOf(ends: Ends, hooks: TurnHooks): Turn {
  return new Turn(ends as unknown as Clock, hooks);
}

function outbox(name: string, steps: string[]): Flushable & PausedInput {
  return {
    expectedMs: 0,
    flush: () => steps.push(`write ${name}`),
    readOn: () => steps.push(`read ${name}`),
  };
}

test('answers leave before the rest of the work, and what that wakes leaves in the same turn', () => {
  const ends = new Ends();
  const steps: string[] = [];
  const turn = turnOf(ends, {
    beforeAnswers: () => {
      steps.push('before');
      turn.mark(outbox('sender', steps));
    },
    afterAnswers: () => {
      steps.push('after');
      turn.mark(outbox('consumer', steps));
    },
  });
  turn.schedule();
  expect(ends.run()).toBe(1);
  expect(steps).toEqual(['before', 'write sender', 'after', 'write consumer']);
  expect(ends.run()).toBe(0);
});

test('what is asked for while a turn ends gets a turn of its own', () => {
  const ends = new Ends();
  const steps: string[] = [];
  let asks = 1;
  const turn = turnOf(ends, {
    afterAnswers: () => {
      if (asks-- > 0) turn.readOn(outbox('input', steps));
    },
  });
  turn.schedule();
  ends.run();
  expect(steps).toEqual([]);
  expect(ends.run()).toBe(1);
  expect(steps).toEqual(['read input']);
});

test('an answer is made once in a turn, and again in the next one', () => {
  const ends = new Ends();
  const cache = new TurnCache(ends);
  let count = 0;
  const ask = (key: string) => String(cache.of(key, () => Buffer.from(`${key}${count++}`)));
  expect([ask('a'), ask('b'), ask('a')]).toEqual(['a0', 'b1', 'a0']);
  ends.run();
  expect(ask('a')).toBe('a2');
});

test('input that was put off waits while turns must be short', () =>
  simulated(1, async ({ clock }) => {
    let shortTurns = 5;
    const left: number[] = [];
    const turn = new Turn(clock, { mustBeShort: () => shortTurns-- > 0 });
    turn.readOn({ expectedMs: 0, readOn: () => void left.push(shortTurns) });
    await sleep(clock, 10);
    expect(left).toEqual([-1]);
  }));

test('a single request does not wait for the connections that bring many', () =>
  simulated(1, async ({ clock }) => {
    const served: string[] = [];
    const turn = new Turn(clock);
    for (const name of ['many', 'more', 'single']) {
      const isSingle = name === 'single';
      turn.readOn({ expectedMs: 0, isSingle, readOn: () => void served.push(name) });
    }
    await sleep(clock, 10);
    expect(served).toEqual(['single', 'many', 'more']);
  }));
