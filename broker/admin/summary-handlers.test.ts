import { expect, test } from 'vitest';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { subscriptionGroupConfig, subscriptionGroupList } from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { BROKER_A, singleBrokers } from '../../test/simulation/clusters/specs.ts';

test('a cursor works once, and only eight summaries are kept or made at a time', () =>
  SimulatedCluster.run(singleBrokers(1), async ({ runtime }) => {
    await using remoting = new RemotingClient(runtime);
    const names = Array.from({ length: 1600 }, (_, index) => `${'g'.repeat(240)}${index}`);
    const usual = subscriptionGroupConfig.fallback();
    const groupConfigList = names.map((groupName) => ({ ...usual, groupName }));
    await remoting.request(BROKER_A, brokerRequests.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST, {
      header: {},
      body: subscriptionGroupList.encode({ groupConfigList }),
    });
    const ask = async (cursor?: string) => {
      const request = { header: { cursor } };
      return (await remoting.request(BROKER_A, brokerRequests.GET_BROKER_SUMMARY, request)).header;
    };
    const oldest = await ask();
    const atOnce = await Promise.allSettled(Array.from({ length: 9 }, () => ask()));
    const cursors = atOnce.flatMap((one) => (one.status === 'fulfilled' ? [one.value.cursor] : []));
    expect(cursors).toHaveLength(8);
    await expect(ask(oldest.cursor)).rejects.toThrow('its cursor has expired');
    expect(await ask(cursors[0])).toEqual({});
    await expect(ask(cursors[0])).rejects.toThrow('its cursor has expired');
  }));
