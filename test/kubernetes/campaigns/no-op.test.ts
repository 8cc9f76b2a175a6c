/** A converged cluster is left unchanged by the operator that created it and by the next one. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isSearch } from '../../levels/level.ts';
import { QUICKSTART_SERVERS } from '../../processes/quickstart.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';
import { converged } from './operations.ts';

const REST_MS = isSearch ? 600_000 : 10_000;
/** The operator checks each object again after at most 72 s. */
const REST_OF_NEXT_MS = isSearch ? 90_000 : 10_000;

/** Events are counted, and the operator writes the count a minute later. */
const CALM_MS = isSearch ? 65_000 : 5_000;

let world: World;

beforeAll(async () => {
  world = await World.start();
  await world.server.apply(QUICKSTART_SERVERS);
  await converged({ world, namespace: 'default' });
});

afterAll(() => world[Symbol.asyncDispose]());

test(
  'nothing is written while nothing changes',
  async () => {
    await until(
      async () => (await world.mutationsIn(CALM_MS)).length === 0,
      () => 'There is always something to be written',
    );
    const before = await world.operator.metric('gantry_operator_reconciles_total');
    const written = await (isSearch ? world.mutationsIn(REST_MS) : world.changesIn(REST_MS));
    const reconciles = (await world.operator.metric('gantry_operator_reconciles_total')) - before;
    console.log(
      `${written.length} mutating calls in ${REST_MS / 1000} s, ${reconciles} reconciles`,
    );
    expect(written).toEqual([]);
  },
  REST_MS + 6 * CALM_MS + 120_000,
);

test('a new operator finds nothing to be done', {
  timeout: REST_OF_NEXT_MS + 120_000,
}, async () => {
  // An operator that ends writes the counts of its events, which its successor does not know.
  await world.operator.stop();
  const before = world.proxy.mutations.length;
  await world.operator.restart();
  await until(
    () => world.operator.isLeading(),
    () => `The operator does not lead: ${world.operator.output}`,
  );
  await world.mutationsIn(REST_OF_NEXT_MS);
  const written = world.proxy.mutations.slice(before);
  const after = `${REST_OF_NEXT_MS / 1000} s after a restart of the operator`;
  console.log(`${written.length} mutating calls in ${after}`);
  expect(written).toEqual([]);
  expect(await world.operator.metric('gantry_operator_reconciles_total')).toBeGreaterThan(0);
});
