import { expect, test } from 'vitest';
import type { Trouble } from '../faults/faults.ts';
import { replay, seeds, slices } from '../seeds.ts';
import { type Outcome, type Plan, sendAndCrash } from './send-and-crash.ts';

/** Everything that may go wrong with a machine and its network. */
const anything: readonly Trouble[] = [
  'kill',
  'reset',
  'full disk',
  'slow disk',
  'pause',
  'partition',
];
const durable = { flush: 'SYNC_FLUSH', always: ['power cut'], sometimes: anything } as const;
const processDies = { flush: 'ASYNC_FLUSH', always: ['kill'], sometimes: anything } as const;

/** Runs the slice; says which promises were broken and how to see it again. */
async function judge(slice: readonly number[], plan: Omit<Plan, 'seed'>) {
  const complaints: string[] = [];
  const total = { acknowledged: 0, seen: 0, happened: new Set<Trouble>() };
  for (const seed of slice) {
    const outcome = await sendAndCrash({ ...plan, seed });
    total.acknowledged += outcome.acknowledged;
    total.seen += outcome.seen;
    for (const kind of outcome.happened) total.happened.add(kind);
    if (outcome.broken.length > 0) complaints.push(complaint(seed, outcome));
  }
  return { complaints, ...total };
}

function complaint(seed: number, { broken, lines }: Outcome): string {
  return [...broken.slice(0, 5), replay(seed), ...lines.slice(-30)].join('\n');
}

test.each(slices({ quick: 10, gate: 25, search: 3000 }, 25))(
  'seeds %s: no acknowledged sync-flushed message is lost, whatever happens to the machine',
  async (_, slice) => {
    const { complaints, acknowledged, seen } = await judge(slice, durable);
    expect(complaints).toEqual([]);
    expect(acknowledged).toBeGreaterThan(slice.length);
    expect(seen).toBeGreaterThan(0);
  },
);

test.each(slices({ quick: 5, gate: 25, search: 500 }, 25))(
  'seeds %s: an async-flushed message survives the death of the process',
  async (_, slice) => {
    const { complaints, acknowledged } = await judge(slice, processDies);
    expect(complaints).toEqual([]);
    expect(acknowledged).toBeGreaterThan(slice.length);
  },
);

test('every kind of trouble is met', async () => {
  const happened = new Set<Trouble>();
  for (let seed = 1; seed <= 20 && happened.size <= anything.length; seed++) {
    for (const kind of (await judge([seed], durable)).happened) happened.add(kind);
  }
  expect(happened).toEqual(new Set(['power cut', ...anything]));
});

test('one seed, one history', async () => {
  for (const seed of seeds({ quick: 1, gate: 3, search: 3 }).slice(0, 3)) {
    const first = await sendAndCrash({ ...durable, seed });
    const second = await sendAndCrash({ ...durable, seed });
    expect(second.fingerprint).toBe(first.fingerprint);
  }
});

test('the checker can tell: a disk that does not sync loses messages', async () => {
  const told: string[] = [];
  // In some runs the broker refuses to start because of another file.
  for (const seed of [1, 2, 3, 4, 5, 6]) {
    const verdict = judge([seed], { ...durable, syncsNothing: true }).then(
      ({ complaints }) => complaints.join('\n'),
      // Or the broker sees at its start that the end of the log is missing.
      (error: unknown) => String(error),
    );
    told.push(await verdict);
  }
  expect(told.join('\n')).toMatch(/SEED=|StoreError: Cannot open .*commitlog/);
});

test('the checker can tell: a power cut takes async-flushed messages', async () => {
  const plan = { ...durable, flush: 'ASYNC_FLUSH' } as const;
  const { complaints } = await judge([1, 2, 3, 4, 5, 6], plan);
  expect(complaints).not.toEqual([]);
});
