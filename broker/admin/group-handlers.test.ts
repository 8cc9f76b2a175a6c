import { expect, test } from 'vitest';
import { consumerConnection } from '../../protocol/bodies/mod.ts';
import { Group } from '../../test/fakes/group-world.ts';
import { GroupClient, pushHeartbeatOf } from '../../test/simulation/life/group-client.ts';

const HEARTBEAT = pushHeartbeatOf('same', 'readers');

test.each([
  ['the group port', 0, () => 'groupListenPort=10913'],
  ['a relay', 1, () => 'groupListenPort=10913'],
  ['the group address', 0, (host: string) => `groupAddress=${host}:10913`],
])(
  'a client that also comes by %s is listed once, but its twin shows',
  async (_way, at, option) => {
    const group = new Group(1);
    for (const host of group.machines.slice(0, 3)) group.start(host, [option(host.name)]);
    group.size = 3;
    await group.heal();
    const { master, roles, simulation } = group;
    const runtime = simulation.host('consumer').boot();
    const countWith = async (address: string) => {
      const client = new GroupClient(runtime, () => [address]);
      expect((await simulation.settle(client.ask('HEART_BEAT', {}, HEARTBEAT)))?.code).toBe(0);
      const list = await group.answerOf('GET_CONSUMER_CONNECTION_LIST', {
        consumerGroup: 'readers',
      });
      return list && consumerConnection.decode(list.body).connectionSet.length;
    };
    expect(await countWith(`${master.name}:10911`)).toBe(1);
    expect(await countWith(`${roles[at]?.name}:10913`)).toBe(1);
    expect(await countWith(`${master.name}:10913`)).toBe(2);
  },
);
