import { expect, test } from 'vitest';
import type { MetricsRegistry } from '../../runtime/metrics/mod.ts';
import { withBroker } from '../../test/fakes/broker-world.ts';
import { Group } from '../../test/fakes/group-world.ts';
import type { Host } from '../../test/simulation/mod.ts';

/** The values of the gauges that have one, by their names without `gantry_`. */
function gaugesOf(registry: MetricsRegistry | undefined): Record<string, number> {
  const families = [...(registry?.families() ?? [])];
  const ours = families.filter(({ name }) => /^gantry_(?:broker_master|replica)/.test(name));
  return Object.fromEntries(
    ours.flatMap((family) =>
      Array.from(family.samples(), ({ value }) => [family.name.replace('gantry_', ''), value]),
    ),
  );
}

const shown = (group: Group, host: Host) => gaugesOf(group.brokerOn(host)?.registry);

test('a broker without controllers is a master without lag, and has no set in sync', () =>
  withBroker([], ({ broker }) => {
    expect(gaugesOf(broker.registry)).toEqual({ broker_master: 1, replication_lag_bytes: 0 });
    return Promise.resolve();
  }));

test('only the master shows its replicas, also after a hand-over', async () => {
  const group = await Group.ofThree();
  const [former, successor] = group.roles;
  await group.handOverTo(successor);
  await group.heal();
  await group.simulation.run(1000);
  expect(shown(group, former)).toEqual({ broker_master: 0 });
  expect(shown(group, successor)).toEqual({
    broker_master: 1,
    replicas_in_sync: 3,
    replicas_in_sync_min: 2,
    replication_lag_bytes: 0,
  });
});

test('a replica that stands still has lag and is not in sync, until it goes on', async () => {
  const group = await Group.ofThree();
  const [master, replica] = group.roles;
  replica.pause(10_000);
  await group.send('orders', 20_000);
  await group.simulation.run(4000);
  expect(shown(group, master)['replicas_in_sync']).toBe(2);
  expect(shown(group, master)['replication_lag_bytes']).toBeGreaterThan(20_000);
  await group.simulation.run(10_000);
  expect(shown(group, master)).toMatchObject({ replicas_in_sync: 3, replication_lag_bytes: 0 });
});

test('a lost replica is not in sync, even while no controller can change the set', async () => {
  const group = await Group.ofThree();
  const [master, replica] = group.roles;
  for (const host of [...group.controllers, replica]) host.kill();
  await group.simulation.run(1000);
  expect(shown(group, master)['replicas_in_sync']).toBe(2);
});
