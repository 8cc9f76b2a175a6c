/** Every request of the table that makes a broker store or hand out a message counts for a quota. */

import { expect, test } from 'vitest';
import type { Broker } from '../broker/mod.ts';
import { Consumer } from '../client/mod.ts';
import type { Quota } from '../protocol/bodies/mod.ts';
import { brokerRequests, responseCodes } from '../protocol/mod.ts';
import { ADMIN } from './cluster/spec.ts';
import type { ClosedCluster } from './fakes/closed-cluster.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';
import { byLevel } from './levels/level.ts';
import { NAME_SERVER } from './simulation/clusters/specs.ts';
import { isForTeams } from './teams/requests.ts';
import { Application, addTeam, BROKER_SETTINGS, FEATURES } from './teams/team.ts';

const { FLOW_CONTROL, SUCCESS } = responseCodes;
const BODY_BYTES = 8000;
/** A check copies a half message, which would look like the work of a request. */
const NO_CHECKS = 'transactionCheckInterval=3600000';
const SOME = ['plain', 'transactional', 'lite'];
/** Without those that end what others need. A transaction was counted when it began. */
const NAMES = (Object.keys(brokerRequests) as (keyof typeof brokerRequests)[]).filter(
  (name) =>
    isForTeams(name, brokerRequests[name]) && !/DELETE|UNREGISTER|STATIC|END_TRANS/.test(name),
);

function* recordsFrom(store: Broker['store'], start: number): Generator<Buffer> {
  for (let at = start; at < store.appendedEnd;) {
    const record = store.findRecord(at);
    if (record !== undefined) yield record;
    // The end of a file has no record.
    at += record?.length ?? 1;
  }
}

async function limit(cluster: ClosedCluster, quota: Quota): Promise<void> {
  await using users = cluster.users;
  await users.updateUser(cluster.master, 'alpha', { quota });
}

test('after a request has moved more than a quota allows, the next one is refused', () =>
  withClosedCluster({ brokers: [...BROKER_SETTINGS, NO_CHECKS] }, async (cluster) => {
    const user = await addTeam(cluster, 'alpha');
    const { store } = cluster.masterBroker;
    const [moving, uncounted] = [new Set<string>(), new Set<string>()];
    let rate = 1;
    // A changed quota starts with its full credit.
    const renew = () => limit(cluster, { sendBytes: ++rate, receiveBytes: rate });
    for (const feature of byLevel({
      quick: SOME,
      gate: Object.keys(FEATURES),
    })) {
      await limit(cluster, { sendBytes: 0, receiveBytes: 0 });
      const application = new Application(cluster, user, feature);
      application.body = 'x'.repeat(BODY_BYTES);
      await application.start();
      await application.ask('ACK_MESSAGE', { header: { liteTopic: application.own.liteTopic } });
      await renew();
      for (const name of NAMES) {
        const start = store.appendedEnd;
        const received = [await application.ask(name), ...application.pushed.splice(0)];
        const moved = [...received.map(({ body }) => body), ...recordsFrom(store, start)];
        if (!moved.some((bytes) => bytes.includes(application.body))) continue;
        moving.add(name);
        if ((await application.ask(name)).code !== FLOW_CONTROL) {
          uncounted.add(`${name} ${feature}`);
        }
        await renew();
      }
    }
    expect([...uncounted]).toEqual([]);
    expect(moving.size).toBeGreaterThanOrEqual(15);
  }));

test('the part of a static topic that another broker has counts too', () =>
  withClosedCluster({}, async (cluster) => {
    await cluster.startGroup('old');
    const application = new Application(cluster, await addTeam(cluster, 'alpha'), 'static');
    await cluster.send(ADMIN, application.own.topic, 'old:10911');
    const parts = [
      { bname: 'old', endOffset: 1 },
      { bname: 'group', gen: 1, logicOffset: 1000 },
    ];
    await application.require('UPDATE_AND_CREATE_STATIC_TOPIC', {
      body: { hostedQueues: { 0: parts } },
    });
    await limit(cluster, { receiveBytes: 1 });
    await cluster.sleep(2000);
    await application.require('PULL_MESSAGE');
    expect((await application.ask('PULL_MESSAGE')).code).toBe(FLOW_CONTROL);
  }));

test('replies that are under way count already', () =>
  withClosedCluster({}, async (cluster) => {
    const application = new Application(cluster, await addTeam(cluster, 'alpha'), 'plain');
    await application.start();
    await limit(cluster, { sendMessages: 2 });
    const answers = await Promise.all(
      Array.from({ length: 10 }, () => application.ask('SEND_REPLY_MESSAGE')),
    );
    expect(answers.filter(({ code }) => code === SUCCESS)).toHaveLength(2);
  }));

test('large properties count like a body', () =>
  withClosedCluster({}, async (cluster) => {
    const application = await new Application(
      cluster,
      await addTeam(cluster, 'alpha'),
      'plain',
    ).start();
    for (const [index, name] of NAMES.filter((one) => one.startsWith('SEND_')).entries()) {
      await limit(cluster, { sendBytes: 1000 + index });
      const send = async () =>
        (await application.ask(name, { properties: { large: 'x'.repeat(BODY_BYTES) } })).code;
      expect([name, await send(), await send()]).toEqual([name, SUCCESS, FLOW_CONTROL]);
    }
  }));

test('a consumer that may not hand its messages back yet loses none of them', () =>
  withClosedCluster({}, async (cluster) => {
    const user = await addTeam(cluster, 'alpha');
    for (let count = 0; count < 6; count++) await cluster.send(user, 'alpha');
    await limit(cluster, { sendMessages: 1 });
    await cluster.sleep(1000);
    const [failed, consumed] = [new Set<string>(), new Set<string>()];
    await using _consumer = await Consumer.start(cluster.runtimeOf(user), {
      nameServers: NAME_SERVER,
      group: 'alpha',
      subscriptions: { alpha: '*' },
      startFrom: 'first',
      onMessage({ messageId }) {
        (failed.has(messageId) ? consumed : failed).add(messageId);
        if (!consumed.has(messageId)) throw new Error('the first delivery fails');
      },
    });
    await cluster.sleep(40_000);
    expect(cluster.simulation.history.lines.join()).toContain('quota.sendMessages');
    expect(consumed.size).toBe(6);
  }));
