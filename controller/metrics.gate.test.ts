import { expect, test } from 'vitest';
import { loadConfig } from '../runtime/config/mod.ts';
import { sleep } from '../runtime/mod.ts';
import { Group } from '../test/fakes/group-world.ts';
import { simulated } from '../test/simulation/mod.ts';
import { controllerSchema } from './config.ts';
import { startController } from './main.ts';
import { controllerMetrics } from './metrics.ts';

test('a single controller leads, and shows every metric of the table', async () => {
  await simulated(1, async (runtime) => {
    const { config } = loadConfig(controllerSchema, {
      host: { name: 'n', address: '10.0.0.1', homeFolder: '/home', environment: {} },
    });
    await using controller = await startController(runtime, config);
    await sleep(runtime.clock, 100);
    expect([controller.ready(), controller.isLeader]).toEqual([true, true]);
    const families = [...controller.registry.families()];
    expect(families.map(({ name }) => name)).toEqual(Object.keys(controllerMetrics));
    const leader = families.find(({ name }) => name === 'gantry_controller_leader');
    expect([...(leader?.samples() ?? [])].map(({ value }) => value)).toEqual([1]);
  });
});

/** The values of a metric on all controllers that run, for series with this label value. */
function valuesOf(group: Group, metric: keyof typeof controllerMetrics, label = 'group'): number[] {
  return group.controllers
    .flatMap((host) => [...(group.controllerOn(host)?.registry.families() ?? [])])
    .filter(({ name }) => name === metric)
    .flatMap((family) => [...family.samples()])
    .filter(({ labels }) => label === '' || Object.values(labels).includes(label))
    .map(({ value }) => value)
    .toSorted((one, other) => one - other);
}

test('elections after the first are counted by the state of the former master', async () => {
  const group = await Group.ofThree();
  const counts = (former: string) =>
    valuesOf(group, 'gantry_controller_group_elections_total', former);
  await group.handOverTo(group.roles[1]);
  await group.heal();
  expect(counts('alive')).toEqual([0, 0, 1]);
  expect(counts('lost')).toEqual([0, 0, 0]);
  group.master.kill();
  await group.simulation.run(3000);
  expect(counts('alive')).toEqual([0, 0, 1]);
  expect(counts('lost')).toEqual([0, 0, 1]);
});

test('only the leader shows a group, and still does when all its brokers are gone', async () => {
  const group = await Group.ofThree();
  expect(valuesOf(group, 'gantry_controller_group_has_master')).toEqual([1]);
  for (const host of group.brokers) host.kill();
  await group.simulation.run(3000);
  expect(valuesOf(group, 'gantry_controller_group_has_master')).toEqual([0]);
  expect(valuesOf(group, 'gantry_controller_group_replicas')).toEqual([3]);
});

test('a controller that is cut off stays a member, but is not in the quorum', async () => {
  const group = await Group.ofThree();
  for (const other of ['c1', 'c2']) group.simulation.network.partition('c0', other);
  await group.simulation.run(5000);
  expect(valuesOf(group, 'gantry_controller_members', '')).toEqual([3, 3, 3]);
  expect(valuesOf(group, 'gantry_controller_in_quorum', '')).toEqual([0, 1, 1]);
});
