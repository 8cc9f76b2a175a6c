/**
 * Each alert about a cluster fires in the situation that it is for, judged by what the processes in
 * it show, and in ordinary operation none does.
 */

import { expect, test } from 'vitest';
import { clusterSituations, ordinaryCluster } from '../alerts/cluster-situations.ts';
import { OPTIONAL_ROWS, queriesOfRows } from '../alerts/dashboard-queries.ts';
import { groupSituations, rolledGroup } from '../alerts/group-situations.ts';
import { processSituations } from '../alerts/process-situations.ts';
import { healthyStandby, siteSituations } from '../alerts/site-situations.ts';
import { clusterAlertNames, firedIn, unansweredIn } from '../alerts/verdict.ts';

const situations = { ...clusterSituations, ...processSituations };

test('every alert about a cluster has its situation, and there is no other', () => {
  const names = Object.keys({ ...situations, ...groupSituations });
  names.push(...siteSituations.flatMap(([, , alerts]) => alerts));
  expect(new Set(names)).toEqual(new Set(clusterAlertNames));
});

test.each(Object.entries(situations))(
  '%s',
  async (alert, play) => {
    expect(await firedIn(await play())).toContain(alert);
  },
  300_000,
);

test('a cluster that serves causes no alert', async () => {
  expect(await firedIn(await ordinaryCluster())).toEqual([]);
});

test.each(Object.entries(groupSituations))('%s', async (alert, { play, others }) => {
  expect(await firedIn(await play())).toEqual([alert, ...others].toSorted());
});

test('a rolling update of a replicated group causes no alert', async () => {
  expect(await firedIn(await rolledGroup())).toEqual([]);
});

test.each(siteSituations)('two sites: %s', async (_what, play, alerts) => {
  expect(await firedIn(await play())).toEqual(alerts);
});

const withFeature = {
  Tenants: clusterSituations.GantryTenantNearLimit,
  'Second site': healthyStandby,
  'Tiered storage': clusterSituations.GantryTierFailing,
};

test.each(OPTIONAL_ROWS)('every query of the dashboard row "%s" has data', async (row) => {
  const queries = queriesOfRows((title) => title === row);
  expect(queries).not.toEqual([]);
  const recording = await withFeature[row]();
  expect(await unansweredIn(recording, [...queries, 'no_such_metric'])).toEqual(['no_such_metric']);
});
