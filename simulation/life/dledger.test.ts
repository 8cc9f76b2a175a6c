import { expect, test } from 'vitest';
import { slices } from '../seeds.ts';
import { DledgerCluster } from './dledger-cluster.ts';
import { dledgerEvents } from './dledger-events.ts';
import { reportViolations } from './life.ts';

/** The first event of a seed is the next one of the table, so the gate meets all of them. */
const SEEDS = { quick: 2, gate: Object.keys(dledgerEvents).length, long: 5000 };
const topology = { create: (seed: number) => new DledgerCluster(seed), events: dledgerEvents };

test.each(slices(SEEDS, 20))(
  'seeds %s: all that a DLedger group has acknowledged holds for life',
  async (_, slice) => {
    expect(await reportViolations(slice, { topology })).toEqual([]);
  },
);
