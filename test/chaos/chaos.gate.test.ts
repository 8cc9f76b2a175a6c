/**
 * What clients see of a broker group with controllers under faults: nothing acknowledged is lost,
 * skipped, undone or out of order. `npm run chaos` strikes with every fault again and again.
 */
import { afterAll, expect, test } from 'vitest';
import { isSearch } from '../form.ts';
import { play, type Result } from './campaign.ts';
import { diskFaults, losing } from './faults/disks.ts';
import type { Fault } from './faults/fault.ts';
import { linkFaults } from './faults/links.ts';
import { processFaults } from './faults/processes.ts';
import { starvationFaults } from './faults/starvation.ts';
import { Namespaces } from './network.ts';
import { promised } from './outcome.ts';
import { table } from './table.ts';

/** Of each fault, in the search. */
const STRIKES = Number(process.env['GANTRY_STRIKES'] ?? 10);
const STRIKE_MS = 150_000;

interface Row extends Pick<Fault, 'name' | 'electionsMax' | 'replacedMsMax' | 'settledMsMax'> {
  readonly faults: readonly Fault[];
  readonly expected: object;
}

const some = expect.toSatisfy((count: number) => count > 0) as unknown;

async function planAll(): Promise<Row[]> {
  const obstacle = await Namespaces.findObstacle();
  if (obstacle !== undefined) console.log(`Without faults of the network: ${obstacle}`);
  const rows = [...processFaults, ...linkFaults, ...starvationFaults, ...diskFaults]
    .filter(({ needs }) => needs !== 'namespaces' || obstacle === undefined)
    .map((fault) => {
      const length = fault.isSlow === true ? Math.ceil(STRIKES / 3) : STRIKES;
      return { ...fault, faults: Array.from({ length }, () => fault), expected: promised };
    });
  return [...rows, { name: losing.name, faults: [losing], expected: { lost: some, undone: some } }];
}

/** One strike each, on one cluster. */
function planFew(): Row[] {
  const names = ['master killed', 'slave killed', 'leading controller killed'];
  const faults = processFaults.filter(({ name }) => names.includes(name));
  return [{ name: names.join(', '), faults, expected: promised }];
}

const results: Result[] = [];

afterAll(() => console.log(table(results)));

test.each((isSearch ? await planAll() : planFew()).map((row) => [row.name, row] as const))(
  'the ledger balances: %s',
  async (name, { faults, expected, ...limits }) => {
    const { electionsMax = Infinity, replacedMsMax = Infinity, settledMsMax = Infinity } = limits;
    const result = await play(name, faults);
    results.push(result);
    console.log(JSON.stringify(result));
    expect(result).toMatchObject(expected);
    expect(result.acknowledged).toBeGreaterThan(100 * faults.length);
    for (const { elections, replacedMs = Infinity, settledMs } of result.strikes) {
      expect(elections, 'elections').toBeLessThanOrEqual(electionsMax);
      expect(replacedMs, 'replaced after').toBeLessThanOrEqual(replacedMsMax);
      expect(settledMs, 'last election').toBeLessThanOrEqual(settledMsMax);
    }
  },
  STRIKES * STRIKE_MS + 300_000,
);
