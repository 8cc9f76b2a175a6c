/**
 * What a Java producer and consumer see of a broker group with controllers under faults: nothing
 * acknowledged is lost or out of order. `npm run chaos` strikes with every fault again and again.
 */
import { afterAll, expect, test } from 'vitest';
import { isLong } from '../form.ts';
import { play, type Result, table } from './campaign.ts';
import { type Fault, faults, losing } from './faults.ts';
import { Namespaces } from './network.ts';

/** Of each fault, in the long form. */
const STRIKES = Number(process.env['GANTRY_STRIKES'] ?? 10);
const STRIKE_MS = 150_000;

interface Row {
  readonly name: string;
  readonly strikes: readonly Fault[];
  readonly expected: object;
}

const nothingLost = { lost: 0, disordered: 0 };
const someLost = { lost: expect.toSatisfy((count: number) => count > 0) as unknown };

function planAll(): Row[] {
  const obstacle = Namespaces.findObstacle();
  if (obstacle !== undefined) console.log(`Without faults of the network: ${obstacle}`);
  const rows = faults
    .filter(({ needs }) => needs !== 'namespaces' || obstacle === undefined)
    .map((fault) => {
      const strikes = Array.from({ length: STRIKES }, () => fault);
      return { name: fault.name, strikes, expected: nothingLost };
    });
  return [...rows, { name: losing.name, strikes: [losing], expected: someLost }];
}

/** One strike each, on one cluster: default clients need half a minute to find a new master. */
function planFew(): Row[] {
  const names = ['master killed', 'slave killed', 'leading controller killed'];
  const strikes = faults.filter(({ name }) => names.includes(name));
  return [{ name: names.join(', '), strikes, expected: nothingLost }];
}

const results: Result[] = [];

afterAll(() => console.log(table(results)));

test.each(isLong ? planAll() : planFew())(
  'the ledger balances: $name',
  async ({ name, strikes, expected }) => {
    const result = await play(name, strikes);
    results.push(result);
    console.log(JSON.stringify(result));
    expect(result).toMatchObject(expected);
    expect(result.acknowledged).toBeGreaterThan(100 * strikes.length);
  },
  STRIKES * STRIKE_MS + 300_000,
);
