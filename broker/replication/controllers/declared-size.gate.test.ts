/** Controllers that have lost their data wait for as many brokers as `totalReplicas` names. */
import { describe, expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import { controllerRequests } from '../../../protocol/mod.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { ASYNC, GROUP, ONE_CONTROLLER, quorumOf } from '../../../test/simulation/life/cluster.ts';
import type { Host } from '../../../test/simulation/mod.ts';

const DURABILITIES = { Quorum: quorumOf(3), Async: ASYNC, 'left out': {} };

/** The group has two messages. Only the returned broker still has both, and it is away. */
async function afterLosses(durability: object, others: 'empty' | 'old copies') {
  const group = new Group(1, undefined, ONE_CONTROLLER);
  group.durability = { ...durability, totalReplicas: 3 } as never;
  group.grow(3);
  await group.heal();
  await group.send('orders');
  for (const host of group.brokers) await group.stop(host);
  const copies = group.brokers.map((host) => host.snapshot());
  await group.heal();
  expect(await group.send('orders')).toBe(1);
  await group.simulation.run(200);
  for (const host of group.brokers) await group.stop(host);
  for (const host of group.controllers) {
    host.kill();
    host.replaceDisk();
    host.restart();
  }
  for (const [index, host] of group.brokers.slice(0, 2).entries()) {
    host.replaceDisk(others === 'empty' ? undefined : copies[index]);
    group.start(host);
  }
  await group.simulation.run(20_000);
  return { group, complete: group.brokers[2] as Host };
}

describe.each(Object.entries(DURABILITIES))('with durability %s', (_, durability) => {
  test.each(['empty', 'old copies'] as const)(
    'the only complete broker may return last, if the others are %s',
    async (others) => {
      const { complete, group } = await afterLosses(durability, others);
      expect(await group.send('orders')).toBeUndefined();
      group.start(complete);
      await group.heal();
      expect(await group.send('orders')).toBe(2);
    },
  );

  test('a person may end the wait', async () => {
    const { group } = await afterLosses(durability, 'empty');
    const client = new RemotingClient(group.simulation.host('person').boot());
    const { code } = controllerRequests.CONTROLLER_FORCE_ELECTION;
    const fields = { brokerName: GROUP, masterEpoch: String(group.state?.masterEpoch) };
    await group.simulation.settle(client.call(`${group.leader?.name}:9878`, { code, fields }));
    await group.simulation.run(3000);
    expect(await group.send('orders')).toBe(0);
  });
});
