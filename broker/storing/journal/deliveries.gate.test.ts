/** What a master has delivered of the waiting messages, the next master does not deliver again. */
import { expect, test } from 'vitest';
import { formatProperty } from '../../../protocol/mod.ts';
import { Group } from '../../../test/fakes/group-world.ts';

const DAYS_MS = 4 * 86_400_000;
const after = (delayMs: number): string => formatProperty('TIMER_DELAY_MS', String(delayMs));
const kinds = { timed: after(1000), delayed: formatProperty('DELAY', '1') };

async function countAfter(group: Group, durationMs: number): Promise<number | undefined> {
  await group.simulation.run(durationMs);
  return group.brokerOn(group.master)?.store.topic('orders').queue(0).nextOffset;
}

test.each(Object.entries(kinds))(
  'a clean stop repeats no %s message whose copy is not confirmed',
  async (_, properties) => {
    const group = new Group(1);
    group.enter('configured');
    await group.begin();
    const [master, ...replicas] = group.roles;
    await group.send('orders', 1, properties);
    const store = group.brokerOn(master)?.store;
    await group.simulation.run(980);
    Object.defineProperty(store, 'confirmOffset', { value: store?.confirmOffset });
    expect(await countAfter(group, 300)).toBe(1);
    for (const host of [...replicas, master]) await group.stop(host);
    await group.heal();
    expect(await countAfter(group, 2000)).toBe(1);
  },
);

test('after a clock was days ahead, each timed message comes once, at its time', async () => {
  const group = await Group.ofThree();
  await group.send('orders', 1, after(1000));
  group.master.jumpClock(DAYS_MS);
  expect(await countAfter(group, 1500)).toBe(1);
  group.master.jumpClock(-DAYS_MS);
  for (const delayMs of [600_000, 100, 200]) await group.send('orders', 1, after(delayMs));
  expect(await countAfter(group, 1500)).toBe(3);
  await group.handOverTo(group.roles[1]);
  expect(await countAfter(group, 1500)).toBe(3);
  for (const host of group.roles.toReversed()) await group.stop(host);
  await group.heal();
  expect(await countAfter(group, 1500)).toBe(3);
  for (const host of group.brokers) host.jumpClock(600_000);
  expect(await countAfter(group, 1500)).toBe(4);
});
