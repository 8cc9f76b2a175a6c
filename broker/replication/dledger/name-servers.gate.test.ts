/** The master of a DLedger group must be a broker that clients can find. */
import { expect, test } from 'vitest';
import { DledgerWorld } from '../../../test/fakes/dledger-world.ts';
import { nameServerProgram } from '../../../test/simulation/clusters/servers.ts';

async function groupThatPrefersA() {
  const group = new DledgerWorld(1, 3);
  const names = group.simulation.host('names');
  names.start(nameServerProgram(names));
  group.mode = (host) => [
    'namesrvAddr=names:9876',
    'preferredLeaderId=n0',
    ...group.dledgerSettingsOf(host),
  ];
  await group.begin();
  await group.simulation.run(2000);
  expect(group.master.name).toBe('a');
  return { group, names };
}

test('a master that reaches no name server hands over, and is not preferred meanwhile', async () => {
  const { group } = await groupThatPrefersA();
  const { master, simulation } = group;
  await group.stop(master);
  group.start(master, ['namesrvAddr=names:9877']);
  await simulation.run(3000);
  expect(group.master.name).not.toBe('a');
  await group.handOverTo(master);
  await simulation.run(17_000);
  expect(group.master.name).not.toBe('a');
  expect(await group.send('goes on')).toBe(0);
});

test('a master stays while the name server is down for all', async () => {
  const { group, names } = await groupThatPrefersA();
  const term = group.termOf(group.master);
  names.kill();
  await group.simulation.run(20_000);
  names.start(nameServerProgram(names));
  await group.simulation.run(16_000);
  expect(group.termOf(group.master)).toBe(term);
});
