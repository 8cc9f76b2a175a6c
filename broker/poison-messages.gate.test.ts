/** What is in the log reaches every replica, so a bug that it triggers must not end any of them. */

import { expect, test } from 'vitest';
import { brokerRequests, PROPERTY, PropertyList, type RequestHeader } from '../protocol/mod.ts';
import { ADMIN } from '../test/cluster/spec.ts';
import { pullHeader, sendHeader } from '../test/fakes/broker-world.ts';
import type { ClosedCluster } from '../test/fakes/closed-cluster.ts';
import { withClosedCluster } from '../test/fakes/closed-cluster.ts';
import { PLANTED, plantBug } from '../test/fakes/planted-bug.ts';
import { ProducerChecks } from './send/transactions/producer-check.ts';
import { SubscriptionGroups } from './tables/groups/subscription-groups.ts';
import { Topics } from './tables/topics/topics.ts';

type Requests = typeof brokerRequests;

class Group {
  /** The hosts that have contained the planted bug. */
  readonly survivors = new Set<string>();
  readonly cluster: ClosedCluster;

  constructor(cluster: ClosedCluster) {
    this.cluster = cluster;
    for (const host of cluster.brokerHosts) {
      host.onContained = (error) => {
        if (!String(error).includes(PLANTED)) throw error;
        this.survivors.add(host.name);
      };
    }
  }

  ask<N extends keyof Requests>(name: N, header: RequestHeader<Requests, N>, body = '') {
    const { code, request } = brokerRequests[name];
    const fields = request.encode(header as never);
    return this.cluster.call(ADMIN, { code, fields, body: Buffer.from(body) });
  }

  /** A bad and then a good message, each in a topic of that name. */
  async sendBoth(properties: string) {
    const send = (topic: string) =>
      this.ask(
        'SEND_MESSAGE',
        sendHeader({
          topic,
          bornTimestamp: this.cluster.plain.clock.wallMs(),
          properties: `${properties}${topic}\x01yes\x02`,
        }),
        'the body',
      );
    const bad = await send('bad');
    await send('good');
    return bad;
  }

  async has(topic: string): Promise<boolean> {
    return (await this.ask('PULL_MESSAGE', pullHeader({ topic }))).body.includes('the body');
  }

  async handOver(): Promise<void> {
    const { code, remark } = await this.ask('HAND_OVER', {});
    if (code !== 0) throw new Error(remark);
    await this.cluster.sleep(8000);
  }

  async passHours(hours: number): Promise<void> {
    for (const { wallClock } of this.cluster.brokerHosts) wallClock.offsetMs += hours * 3_600_000;
    await this.cluster.sleep(8000);
  }
}

function withGroup(body: (group: Group) => Promise<void>): Promise<void> {
  const brokers = [
    'messageDelayLevel=2s 10m',
    'transactionCheckInterval=1000',
    'transactionTimeOut=1000',
    'transactionCheckMax=100',
  ];
  return withClosedCluster({ brokers }, (cluster) => body(new Group(cluster)));
}

const inTopic = () => plantBug(Topics.prototype, 'forDelivery', (name) => name === 'bad');
const inProperty = (method: 'get' | 'set', property: string) => () =>
  plantBug(PropertyList.prototype, method, function (this: PropertyList, name) {
    return name === property && this.has('bad');
  });

test.each([
  ['delayed message', 'DELAY\x011\x02', inTopic],
  ['timed message', 'TIMER_DELAY_SEC\x012\x02', inTopic],
  [
    'timed message that cannot be read',
    'TIMER_DELAY_SEC\x012\x02',
    inProperty('get', PROPERTY.REAL_TOPIC),
  ],
])('a %s with a bug ends no master, delays no other, and is not lost', (_kind, properties, plant) =>
  withGroup(async (group) => {
    await group.sendBoth(properties);
    {
      using _bug = plant();
      await group.cluster.sleep(5000);
      expect([await group.has('bad'), await group.has('good')]).toEqual([false, true]);
      await group.handOver();
      await group.passHours(1);
      expect(group.survivors.size).toBe(2);
    }
    await group.passHours(2);
    expect(await group.has('bad')).toBe(true);
  }),
);

test('the same holds for the retry of a popped message', () =>
  withGroup(async (group) => {
    await group.sendBoth('');
    const pop = async (topic: string) => {
      const times = { invisibleTime: 1000, pollTime: 0, bornTime: 0 };
      const header = {
        consumerGroup: 'g',
        topic,
        queueId: -1,
        maxMsgNums: 1,
        initMode: 0,
        ...times,
      };
      return (await group.ask('POP_MESSAGE', header)).body.includes('the body');
    };
    expect([await pop('bad'), await pop('good')]).toEqual([true, true]);
    {
      using _bug = inProperty('set', PROPERTY.FIRST_POP_TIME)();
      await group.cluster.sleep(3000);
      expect([await pop('bad'), await pop('good')]).toEqual([false, true]);
      await group.handOver();
      expect(group.survivors.size).toBe(2);
    }
    await group.cluster.sleep(6000);
    expect(await pop('bad')).toBe(true);
  }));

test.each(['canAsk', 'ask'] as const)('a transaction stays open after a bug in %s', (method) =>
  withGroup(async (group) => {
    const { fields } = await group.sendBoth('TRAN_MSG\x01true\x02PGROUP\x01producers\x02');
    using _bug = plantBug(ProducerChecks.prototype, method);
    const heartbeat = { clientID: 'a', producerDataSet: [{ groupName: 'producers' }] };
    const waitForChecks = async () => {
      await group.ask('HEART_BEAT', {}, JSON.stringify(heartbeat));
      await group.cluster.sleep(4000);
    };
    await waitForChecks();
    await group.handOver();
    await waitForChecks();
    expect(group.survivors.size).toBe(2);
    const ended = await group.ask('END_TRANSACTION', {
      producerGroup: 'producers',
      tranStateTableOffset: 0,
      commitLogOffset: Number.parseInt(fields['msgId']?.slice(-16) ?? '', 16),
      commitOrRollback: 8,
    });
    expect([ended.code, ended.remark]).toEqual([0, undefined]);
    await group.cluster.sleep(100);
    expect(await group.has('bad')).toBe(true);
  }),
);

test('a replica that cannot apply a setting applies the later ones, and can take over', () =>
  withGroup(async (group) => {
    using _bug = plantBug(SubscriptionGroups.prototype, 'setEntry', (name) => name === 'bad');
    for (const groupName of ['bad', 'good']) {
      const body = JSON.stringify({ groupName, retryMaxTimes: 77 });
      await group.ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, body);
    }
    await group.handOver();
    expect(group.survivors).toContain(group.cluster.masterHost.name);
    const { body } = await group.ask('GET_SUBSCRIPTIONGROUP_CONFIG', { group: 'good' });
    expect(String(body)).toContain('"retryMaxTimes":77');
  }));
