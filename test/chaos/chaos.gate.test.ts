/**
 * What clients see of a replicated broker group under faults: nothing acknowledged is lost, skipped,
 * undone or out of order. `npm run chaos` strikes with every fault again and again.
 */
import { readdirSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, test } from 'vitest';
import { kill } from '../cluster/faults.ts';
import { Namespaces } from '../cluster/namespaces.ts';
import type { ProcessFault } from '../cluster/process-faults.ts';
import { brokersOf } from '../cluster/target.ts';
import { byLevel } from '../levels/level.ts';
import { type Campaign, needsNamespaces, play, type Result, type Strike } from './campaign.ts';
import { promised } from './outcome.ts';
import { table } from './table.ts';
import { controllerTrials, dledgerTrials, nameOf, type Trial } from './trials.ts';

/** Of each fault, in the search. */
const STRIKES = Number(process.env['GANTRY_STRIKES'] ?? 10);
const STRIKE_MS = 150_000;
const RATE = Number(process.env['GANTRY_RATE'] ?? 400);

/** All brokers keep their topics, but no messages. */
const losing: ProcessFault = {
  async strike(target) {
    // The administrator of the models needs time until one of its topics has a message.
    await sleep(5000);
    await kill(brokersOf(target));
    for (const { folder } of brokersOf(target)) {
      for (const name of readdirSync(`${folder}/store`)) {
        const isKept = name === 'config' || name.startsWith('brokerIdentity');
        if (!isKept) rmSync(`${folder}/store/${name}`, { recursive: true });
      }
    }
  },
};

const some = expect.toSatisfy((count: number) => count > 0) as unknown;
const withControllers = { replication: 'controllers', rate: RATE } as const;

/** One strike each, on one cluster. */
const fewNames = ['master killed', 'replica killed', 'leading controller killed'];
const few: Campaign = {
  ...withControllers,
  name: fewNames.join(', '),
  trials: controllerTrials.filter((trial) => fewNames.includes(nameOf(trial))),
};

const oneOfDledger: Campaign = {
  name: 'DLedger, master killed',
  replication: 'dledger',
  rate: 100,
  trials: dledgerTrials.slice(0, 1),
};

async function planAll(): Promise<Campaign[]> {
  const obstacle = await Namespaces.findObstacle();
  if (obstacle !== undefined) console.log(`Without faults of the network: ${obstacle}`);
  const isPossible = (trial: Trial): boolean => obstacle === undefined || !needsNamespaces(trial);
  const repeat = (trial: Trial): Trial[] =>
    Array.from({ length: trial.isSlow ? Math.ceil(STRIKES / 3) : STRIKES }, () => trial);
  return [
    ...controllerTrials
      .filter(isPossible)
      .map((trial) => ({ ...withControllers, name: nameOf(trial), trials: repeat(trial) })),
    ...dledgerTrials.filter(isPossible).map((trial) => {
      const name = `DLedger, ${nameOf(trial)}`;
      return { ...oneOfDledger, name, rate: 2000, trials: repeat(trial) };
    }),
  ];
}

function isOverLimit({ trial, elections, replacedMs, settledMs }: Strike): boolean {
  const exceeds = (value: number | undefined, max: number | undefined): boolean =>
    max !== undefined && (value === undefined || value > max);
  return (
    exceeds(elections, trial.electionsMax) ||
    exceeds(replacedMs, trial.replacedMsMax) ||
    exceeds(settledMs, trial.settledMsMax)
  );
}

const plan = byLevel<() => Campaign[] | Promise<Campaign[]>>({
  quick: () => [few],
  gate: () => [few],
  release: () => [few, oneOfDledger],
  search: planAll,
});
const results: Result[] = [];

afterAll(() => console.log(table(results)));

test.each((await plan()).map((campaign) => [campaign.name, campaign] as const))(
  'the guarantees hold: %s',
  async (_name, campaign) => {
    const result = await play(campaign);
    results.push(result);
    expect(result).toMatchObject(promised);
    expect(result.acknowledged).toBeGreaterThan(100 * campaign.trials.length);
    expect(result.strikes.filter(isOverLimit)).toEqual([]);
  },
  STRIKES * STRIKE_MS + 300_000,
);

test.each(byLevel({ quick: [], gate: [], release: ['all messages removed'] }))(
  'the checker and the models notice a loss: %s',
  async (name) => {
    const trials = [{ fault: 'broker group killed', stopsService: true }] as const;
    const result = await play({ ...withControllers, name, trials, fault: losing });
    expect(result.violations).not.toEqual([]);
    expect(result).toMatchObject({ lost: some, undone: some });
  },
  STRIKE_MS + 300_000,
);
