/** The master of a group with controllers must be a broker that clients can find. */
import { expect, test } from 'vitest';
import { Group } from '../../../test/fakes/group-world.ts';
import { nameServerProgram } from '../../../test/simulation/clusters/servers.ts';

async function listedGroup() {
  const group = new Group(1);
  const names = group.simulation.host('names');
  names.start(nameServerProgram(names));
  group.grow(3);
  await group.heal();
  for (const host of group.brokers) {
    await group.stop(host);
    group.start(host, ['namesrvAddr=names:9876']);
    await group.heal();
  }
  return { group, names };
}

test('a master that reaches no name server hands over to a replica that does', async () => {
  const { group } = await listedGroup();
  const [, lost] = group.roles;
  await group.stop(lost);
  group.start(lost, ['namesrvAddr=names:9877']);
  await group.heal();
  await group.handOverTo(lost);
  await group.simulation.run(10_000);
  expect(group.master.name).toBe(lost.name);
  await group.simulation.run(10_000);
  expect(group.master.name).not.toBe(lost.name);
});

test('a master stays while the name server is down for all, and when it returns', async () => {
  const { group, names } = await listedGroup();
  const { name } = group.master;
  names.kill();
  await group.simulation.run(35_000);
  expect(group.master.name).toBe(name);
  names.start(nameServerProgram(names));
  await group.simulation.run(31_000);
  expect(group.master.name).toBe(name);
});
