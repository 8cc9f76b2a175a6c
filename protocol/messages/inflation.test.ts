import { expect, test } from 'vitest';
import { simulated } from '../../test/simulation/mod.ts';
import { compress } from './compression.ts';
import { inflateInTurn } from './inflation.ts';

const MIB = 2 ** 20;

test.each([
  ['large', compress(Buffer.alloc(MIB)), false],
  ['too large', compress(Buffer.alloc(MIB + 1)), true],
  ['damaged', { body: Buffer.from('not zlib'), sysFlag: 1 }, true],
])('%s bodies take one turn each, and a small one passes them', (_, stored, fails) =>
  simulated(1, async (runtime) => {
    const { clock } = runtime;
    const times = new Set<number>();
    const all = Array.from({ length: 8 }, async () => {
      expect((await inflateInTurn(runtime, stored, MIB)) instanceof Error).toBe(fails);
      times.add(clock.monotonicMs());
    });
    expect(String(await inflateInTurn(runtime, compress(Buffer.from('small'))))).toBe('small');
    expect(times.size).toBeLessThan(8);
    await Promise.all(all);
    expect(times.size).toBe(8);
  }),
);

test.each([
  [128, 4],
  [512, 8],
])('with %i MiB of memory, a body may grow to %i MiB', (memory, size) =>
  simulated(1, async ({ clock }) => {
    const machine = { clock, disk: { memoryBytes: memory * MIB } };
    const inflate = (bytes: number) => inflateInTurn(machine, compress(Buffer.alloc(bytes)));
    expect(await inflate(size * MIB)).toHaveProperty('length', size * MIB);
    expect((await inflate(size * MIB + 1)) instanceof Error).toBe(true);
  }),
);
