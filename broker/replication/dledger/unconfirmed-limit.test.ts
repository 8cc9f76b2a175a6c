/** A store holds back a limited number of unconfirmed messages. That limit must not stop a group. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { defaultStoreOptions } from '../../../store/mod.ts';
import { DledgerWorld } from '../../../test/fakes/dledger-world.ts';

const LIMIT = 128;

beforeEach(() => void vi.spyOn(defaultStoreOptions, 'pendingMax', 'get').mockReturnValue(LIMIT));
afterEach(() => void vi.restoreAllMocks());

/** A group whose master is cut off, and has taken all the messages that it can. */
async function filled() {
  const group = await DledgerWorld.of(3);
  await group.send('first');
  const [master, ...others] = group.roles;
  const { simulation } = group;
  for (const host of others) simulation.network.partition(master.name, host.name);
  const sends = Array.from({ length: LIMIT }, () => group.clientOf(master).send('orders', 'open'));
  await simulation.settle(Promise.all(sends));
  return { group, master, others, simulation };
}

test('a master that has reached the limit can be elected again', async () => {
  const { group, master, others, simulation } = await filled();
  for (const host of others) host.kill();
  await simulation.run(6000);
  simulation.network.heal();
  group.start(others[0]);
  await simulation.run(3000);
  expect(group.master).toBe(master);
  expect(await group.send('next')).toBeGreaterThan(LIMIT / 2);
});

test('a master that is killed at the limit takes nothing more for confirmed, and follows the next', async () => {
  const { group, master, simulation } = await filled();
  master.kill();
  await simulation.run(3000);
  expect(await group.send('next')).toBe(1);
  await group.heal();
  await group.handOverTo(master);
  expect((await group.served()).join()).toMatch(/^first@\d+,next@\d+$/);
});
