/** A group serves if most of its brokers reach each other, and each of them most controllers. */
import { expect, test } from 'vitest';
import { Group } from '../../../test/fakes/group-world.ts';
import { byLevel, firstSeed } from '../../../test/levels/level.ts';
import { quorumOf } from '../../../test/simulation/life/cluster.ts';
import type { Host } from '../../../test/simulation/mod.ts';

const SERVE_MS = 12_000;
const length = byLevel({ quick: 2, gate: 6, search: 60 });
const seeds = Array.from({ length }, (_, index) => firstSeed + index);

test.each(seeds)('a majority serves, whatever other links fail: seed %i', async (seed) => {
  const group = new Group(seed);
  const { prng } = group.simulation;
  const size = seed % 3 === 0 ? 5 : 3;
  group.durability = quorumOf(size);
  group.grow(size);
  await group.heal();
  let last = -1;
  const serves = async (what: string): Promise<void> => {
    const before = last;
    const send = async (): Promise<boolean> => {
      const answer = await group.sendSoon('orders');
      if (answer?.code === 0) last = Number(answer.fields['queueOffset']);
      return answer?.code === 0;
    };
    await group.require(`it serves ${what}`, send, SERVE_MS);
    expect(last).toBeGreaterThan(before);
  };
  await serves('at first');

  const order = [...group.replicas(), group.master];
  if (prng.below(4) === 0) order.reverse();
  const majority = order.slice(0, group.durability.minInSyncReplicas);
  for (const host of majority) {
    cut(group, host, prng.pick([group.leader as Host, prng.pick(group.controllers)]));
  }
  await group.simulation.run(prng.pick([0, 3000]));
  const minority = order.slice(majority.length);
  for (const host of minority) {
    for (const other of majority) cut(group, host, other);
    for (const other of group.controllers) if (prng.below(3) === 0) cut(group, host, other);
    if (prng.below(2) === 0) host.kill();
  }
  await serves('after the links have failed');

  const restarted = prng.pick(majority);
  restarted.kill();
  restarted.restart();
  await serves('after a restart');
  await group.handOverTo(prng.pick(majority.filter((host) => host !== group.master)));
  await serves('after a hand-over');
  const epoch = group.state?.masterEpoch;
  await group.simulation.run(2000);
  await group.heal();
  await group.simulation.run(2000);
  expect(group.state?.masterEpoch).toBe(epoch);
});

function cut({ simulation: { network, prng } }: Group, one: Host, other: Host): void {
  const [from, to] = prng.below(2) === 0 ? [one, other] : [other, one];
  network.partition(from.name, to.name, prng.below(3) === 0);
}
