/** What a new master must know of consumers, and what they may not read. */
import { expect, test } from 'vitest';
import { signing } from '../../../network/remoting/mod.ts';
import { brokerRequests, responseCodes } from '../../../protocol/mod.ts';
import { bodiesIn, TIERED, TierWorld } from '../../../test/s3/tier-world.ts';
import { LiteClient } from '../../../test/simulation/clients/lite-client.ts';
import { GroupClient } from '../../../test/simulation/life/group-client.ts';
import type { Host } from '../../../test/simulation/mod.ts';

test('lite topics and their offsets outlast the log on a new disk', async () => {
  const world = new TierWorld();
  world.groupSettings = TIERED;
  await world.begin();
  const { simulation } = world;
  const [first, replica] = [world.master, world.replicas()[0] as Host];
  const client = new GroupClient(simulation.host('agent').boot(), () => [
    `${world.master.name}:10911`,
  ]);
  const lite = new LiteClient((request) => simulation.settle(client.call(request)));
  await lite.putTopic();
  await lite.putGroup();
  for (const [name, text] of ['a1', 'b2', 'a3', 'a4', 'c5']) {
    await lite.send(name ?? '', text ?? '');
  }
  await lite.change('COMPLETE_ADD', ['a']);
  for (const message of await lite.pop({ maxMsgNum: 1 })) await lite.ack(message);
  await simulation.run(100);
  const betweenMs = world.nowMs;
  await lite.send('c', '6');
  await world.fill(first, 30);
  await world.shorten(first);
  // It stays in the log, without the commit before it.
  await lite.send('a', '7');
  await world.shorten(first);
  replica.kill();
  replica.replaceDisk();
  await world.heal();
  await world.handOverTo(replica);
  await world.heal();
  await lite.change('COMPLETE_ADD', ['a']);
  expect(await lite.drain()).toBe('347');
  await lite.change('PARTIAL_ADD', ['b']);
  await lite.send('b', '8');
  expect(await lite.drain()).toBe('28');
  await lite.change('PARTIAL_ADD', ['c'], { type: 'TIMESTAMP', value: betweenMs });
  expect(await lite.drain()).toBe('6');
});

test('the rules of its topic apply to a tiered message that is named by its id', async () => {
  const world = new TierWorld();
  world.requireUsers();
  world.groupSettings = TIERED;
  await world.begin();
  const { admin, master, simulation } = world;
  const runtime = simulation.host('teams').boot();
  const connect = (user: typeof admin) =>
    new GroupClient(signing(runtime, user), () => [`${master.name}:10911`]);
  const [owner, stranger] = [connect(admin), connect({ accessKey: 'team', secretKey: 'wrong' })];
  const team = connect({ accessKey: 'team', secretKey: 'of-team' });
  const entries = ['Topic:orders', 'Group:readers'].map((resource) => ({
    resource,
    actions: ['All'],
    decision: 'Allow',
  }));
  const offsets = await simulation.settle(
    (async () => {
      await owner.change('AUTH_CREATE_USER', { username: 'team' }, '{"password":"of-team"}');
      const acl = JSON.stringify({ subject: 'User:team', policies: [{ entries }] });
      await owner.change('AUTH_CREATE_ACL', { subject: 'User:team' }, acl);
      const ids = [];
      for (const topic of ['orders', 'bills', ...Array(20).fill('filler')]) {
        const answer = await owner.attemptSend(topic, topic.padEnd(9000), {});
        ids.push(Number.parseInt(answer?.fields['msgId']?.slice(-16) ?? '', 16));
      }
      return ids;
    })(),
  );
  for (let round = 0; round < 3; round++) {
    await simulation.run(16_000);
    await simulation.settle(
      world.ask(master, { code: brokerRequests.DELETE_EXPIRED_COMMITLOG.code }),
    );
  }
  const [own = 0, other = 0] = offsets;
  expect(world.brokerOn(master)?.store.minOffset).toBeGreaterThan(other);
  const view = (client: GroupClient, offset: number) =>
    simulation.settle(client.ask('VIEW_MESSAGE_BY_ID', { offset }));
  const sendBack = (offset: number, originTopic: string) =>
    simulation.settle(
      team.ask('CONSUMER_SEND_MSG_BACK', { group: 'readers', offset, delayLevel: 1, originTopic }),
    );
  let requests = 0;
  world.bucket.faultOf = () => void requests++;
  expect([(await view(stranger, own))?.code, requests]).toEqual([responseCodes.NO_PERMISSION, 0]);
  expect(bodiesIn((await view(team, own))?.body ?? Buffer.alloc(0))).toEqual(['orders']);
  // Clients with a namespace leave it out of that name.
  expect((await sendBack(own, 'bills'))?.code).toBe(responseCodes.SUCCESS);
  expect((await view(team, other))?.code).toBe(responseCodes.NO_PERMISSION);
  expect((await sendBack(other, 'orders'))?.code).toBe(responseCodes.NO_PERMISSION);
});
