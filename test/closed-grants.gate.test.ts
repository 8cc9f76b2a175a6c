/** What a grant opens, and what its owner cannot take away. */

import { expect, test } from 'vitest';
import { describeGroup } from '../cli/admin/groups.ts';
import { listMessages } from '../cli/admin/messages/commands.ts';
import { type Credentials, nameServerRequests, responseCodes } from '../protocol/mod.ts';
import { ADMIN } from './cluster/spec.ts';
import { type ClosedCluster, withClosedCluster } from './fakes/closed-cluster.ts';
import { FakeInvocation } from './fakes/invocation.ts';
import { createGroup, deleteTopic, resetGroup, runCommand } from './fakes/operation-commands.ts';
import { codeOf } from './simulation/clusters/proxied-cluster.ts';
import { NAME_SERVER } from './simulation/clusters/specs.ts';
import { pullOf, requestOf } from './simulation/life/group-client.ts';

const GRANT = { tenant: 'bank', topic: 'shop-orders' };
const READS = ['PULL_MESSAGE', 'PULL_MESSAGE', 'ReceiveMessage'];
const terminalOf = (it: ClosedCluster, who = ADMIN) =>
  new FakeInvocation(it.runtimeOf(who), NAME_SERVER);
const succeeds = (work: Promise<unknown>) =>
  work.then(
    () => true,
    (error: Error) => {
      if (error.message.includes('no permission')) return false;
      throw error;
    },
  );

/** The calls of a consumer that broker and proxy refuse for lack of rights. */
async function refusedCalls(it: ClosedCluster, who: Credentials, topic: string): Promise<string[]> {
  const subscriptionData = { topic, subString: '*' };
  const body = JSON.stringify({
    clientID: who.accessKey,
    clientId: who.accessKey,
    topic,
    group: 'bank',
    consumerGroup: 'bank',
    subscriptionData,
    consumerDataSet: [{ groupName: 'bank', subscriptionDataSet: [subscriptionData] }],
    mqSet: [{ topic, brokerName: 'group', queueId: 0 }],
  });
  const fields = { ...pullOf(topic, 0, 'bank'), bname: 'group' };
  const refused: string[] = [];
  for (const name of [
    'HEART_BEAT',
    'CHECK_CLIENT_CONFIG',
    'QUERY_ASSIGNMENT',
    'LOCK_BATCH_MQ',
    'UNLOCK_BATCH_MQ',
    'PULL_MESSAGE',
  ] as const) {
    for (const address of [it.master, 'proxy0:8080']) {
      const { code } = await it.call(who, requestOf(name, fields, body), address);
      if (code === responseCodes.NO_PERMISSION) refused.push(name);
    }
  }
  const route = { code: nameServerRequests.GET_ROUTEINFO_BY_TOPIC.code, fields: { topic } };
  if ((await it.call(who, route, 'proxy0:8080')).code === responseCodes.NO_PERMISSION) {
    refused.push('route');
  }
  const named = { topic: { name: topic }, group: { name: 'bank' } };
  const subscription = { ...named, subscriptions: [named] };
  const request = { ...named, messageQueue: named, settings: { subscription } };
  const client = await it.grpcClient(who, 8081);
  for (const name of ['QueryRoute', 'QueryAssignment', 'Telemetry', 'ReceiveMessage'] as const) {
    if (codeOf(await client.call(name, request)) === 'UNAUTHORIZED') refused.push(name);
  }
  client.close();
  return refused;
}

test('whatever the owner does, a consumer loses only the messages of that topic', () =>
  withClosedCluster({}, async (it) => {
    const [at, { topic }] = [terminalOf(it), GRANT];
    await it.users.putTenant(it.master, 'shop', { prefixes: ['shop'] });
    const lead = await it.addTenant('bank');
    await it.send(ADMIN, topic);
    await runCommand(at, 'tenant grant', { ...GRANT, actions: 'Sub' });
    const app = await it.addUser('app', `Allow Sub Topic:${topic}`, 'Allow Sub Group:bank');
    await it.users.updateUser(it.master, 'app', { tenant: 'bank' });
    expect(await refusedCalls(it, app, topic)).toEqual([]);
    expect(new Set(await refusedCalls(it, lead, 'shop-other')).size).toBe(11);
    for (const change of [
      ...['Pub', 'Get', 'Pub,Get'].map(
        (actions) => () => runCommand(at, 'tenant grant', { ...GRANT, actions }),
      ),
      () => runCommand(at, 'tenant revoke', GRANT),
      () => deleteTopic(at, topic, {}).then(() => it.users.deleteTenant(it.master, 'shop')),
    ]) {
      await runCommand(at, 'tenant grant', { ...GRANT, actions: 'Sub' });
      await change();
      await it.sleep(11_000);
      for (const who of [lead, app]) expect(await refusedCalls(it, who, topic)).toEqual(READS);
    }
    const removed = at.noted.flatMap((one) => /^Removed (\S+),/.exec(one)?.[1] ?? []);
    expect(removed).toEqual(['Sub', 'Pub', 'Sub', 'Sub', 'Pub']);
  }));

test('a grant opens the same to commands as to people of the dashboard', () =>
  withClosedCluster({}, async (it) => {
    const [lead, { topic }] = [await it.addTenant('bank'), GRANT];
    const at = terminalOf(it, lead);
    await it.send(ADMIN, topic);
    for (const group of ['bank', 'shop']) await createGroup(terminalOf(it), group, {});
    await it.sleep(1000);
    for (const actions of ['Sub', 'Get', 'Pub', 'Pub,Get', 'Pub,Sub', 'Sub,Get', 'Pub,Sub,Get']) {
      await runCommand(terminalOf(it), 'tenant grant', { ...GRANT, actions });
      const reset = resetGroup(at, 'bank', { topic, to: 'first' }, () => Promise.resolve());
      expect(await succeeds(reset), actions).toBe(actions.includes('Sub'));
      expect(await succeeds(listMessages(at, { topic })), actions).toBe(actions !== 'Pub');
      const described = terminalOf(it, lead);
      await describeGroup(described, 'bank', {});
      const notes = described.noted.join();
      expect(notes.includes('verdicts are without'), notes).toBe(actions === 'Pub');
      for (const [name, fields] of [
        ['INVOKE_BROKER_TO_RESET_OFFSET', { topic, group: 'shop' }],
        ['VIEW_BROKER_STATS_DATA', { statsName: 'GROUP_GET_NUMS', statsKey: `${topic}@shop` }],
        ['VIEW_BROKER_STATS_DATA', { statsName: 'TOPIC_PUT_NUMS', statsKey: 'shop-other' }],
        ['VIEW_BROKER_STATS_DATA', { statsName: 'BROKER_PUT_NUMS', statsKey: 'bank' }],
      ] as const) {
        expect((await it.call(lead, requestOf(name, fields))).remark).toContain('outside');
      }
    }
  }));
