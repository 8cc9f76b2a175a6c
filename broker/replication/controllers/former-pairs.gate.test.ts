/** A configured master and its slave move to controllers in the wrong order, on simulated hosts. */
import { expect, test } from 'vitest';
import { Group } from '../../../test/fakes/group-world.ts';
import { nameServerProgram } from '../../../test/simulation/clusters/servers.ts';
import { quorumOf } from '../../../test/simulation/life/cluster.ts';
import type { Host } from '../../../test/simulation/mod.ts';

/** Both have one message. The master has gone on without its slave, and both are stopped. */
async function formerPair(goOn: (group: Group, master: Host) => Promise<unknown>) {
  const group = new Group(1);
  const [master, slave] = group.machines as [Host, Host];
  const names = group.simulation.host('names');
  names.start(nameServerProgram(names));
  const fixed = ['enableControllerMode=false', 'minInSyncReplicas=1', 'namesrvAddr=names:9876'];
  group.start(master, fixed);
  await group.simulation.run(1000);
  group.start(slave, [...fixed, 'brokerRole=SLAVE', 'brokerId=1']);
  await group.simulation.run(3000);
  await sendTo(group, master);
  await group.simulation.run(1000);
  await group.stop(slave);
  await goOn(group, master);
  await group.stop(master);
  group.durability = quorumOf(3);
  group.size = 3;
  group.start(slave);
  await group.simulation.run(3000);
  return { group, master };
}

function sendTo(group: Group, host: Host) {
  const fields = { producerGroup: 'p', topic: 'orders', defaultTopic: 'TBW102', queueId: 0 };
  const rest = { defaultTopicQueueNums: 1, sysFlag: 0, bornTimestamp: 0, flag: 0 };
  return group.codeOf('SEND_MESSAGE', { ...fields, ...rest }, {}, host);
}

test('a former slave that has led follows the longer log of its former master', async () => {
  const { group, master } = await formerPair(sendTo);
  group.start(master);
  await group.simulation.run(5000);
  expect(await group.send('orders')).toBe(2);
});

test('a former master that comes too late keeps the messages that only it has', async () => {
  const { group, master } = await formerPair(sendTo);
  group.start(group.machines[2] as Host);
  await group.simulation.run(5000);
  group.start(master);
  await group.simulation.run(5000);
  expect(group.brokerOn(master)?.store.queuesOf('orders')[0]?.nextOffset).toBe(2);
  expect(group.simulation.history.lines.join('\n')).toContain('force-election');
});

test('it follows if only its metadata is newer', async () => {
  const { group } = await formerPair((it, master) =>
    it.codeOf('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName: 'late' }, master),
  );
  group.start(group.machines[2] as Host);
  await group.simulation.run(5000);
  await group.heal();
  expect(await group.send('orders')).toBe(1);
});
