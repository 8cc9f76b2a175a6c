/** A broker at its limits of topics, groups and members. */
import { expect, test } from 'vitest';
import { RemotingClient } from '../network/remoting/mod.ts';
import { heartbeatData, subscriptionGroupConfig } from '../protocol/bodies/mod.ts';
import { brokerRequests } from '../protocol/mod.ts';
import { type Disk, sleep } from '../runtime/mod.ts';
import {
  BROKER_AT,
  type BrokerWorld,
  pullHeader,
  sendHeader,
  withBroker,
} from '../test/fakes/broker-world.ts';
import { frameOf } from '../test/processes/wire.ts';

const MiB = 1_048_576;
const body = Buffer.from('a');
const DEAF = { onData() {}, onDrain() {}, onClose() {} };

function putTopic({ ask }: BrokerWorld, topic: string) {
  const numbers = { readQueueNums: 1, writeQueueNums: 1, perm: 6, order: false };
  const rest = { defaultTopic: 'TBW102', topicFilterType: 'SINGLE_TAG' };
  return ask('UPDATE_AND_CREATE_TOPIC', { topic, ...numbers, ...rest });
}

function beat(client: RemotingClient, consumers: readonly string[], producers: readonly string[]) {
  const consumerDataSet = consumers.map((groupName) => ({
    groupName,
    consumeFromWhere: 'CONSUME_FROM_LAST_OFFSET' as const,
    consumeType: 'CONSUME_PASSIVELY' as const,
    messageModel: 'CLUSTERING' as const,
    subscriptionDataSet: [],
    unitMode: false,
  }));
  const producerDataSet = producers.map((groupName) => ({ groupName }));
  const rest = { clientID: 'c', heartbeatFingerprint: 0, withoutSub: false };
  const content = heartbeatData.encode({ consumerDataSet, producerDataSet, ...rest });
  return client.call(BROKER_AT, { code: brokerRequests.HEART_BEAT.code, body: content });
}

function valuesOf({ registry }: BrokerWorld['broker'], metric: string) {
  return [...([...registry.families()].find(({ name }) => name === metric)?.samples() ?? [])];
}

function refusals({ broker }: BrokerWorld) {
  return valuesOf(broker, 'gantry_limit_refusals_total').map(({ labels }) => labels['limit']);
}

test('sends stop creating topics before administrators must, and existing topics go on', () =>
  withBroker(['topicsMax=40'], async (world) => {
    const send = (topic: string) => world.ask('SEND_MESSAGE_V2', sendHeader({ topic }), body);
    let count = 0;
    while ((await send(`sent-${count}`)).code === 0) count++;
    expect((await send('more')).remark).toMatch(/at most 30 by their first use.*topicsMax/);
    const codes: number[] = [];
    for (let at = 0; at < 11; at++) codes.push((await putTopic(world, `made-${at}`)).code);
    expect(codes).toEqual([...Array(10).fill(0), 16]);
    expect((await send('%RETRY%any')).code).toBe(16);
    expect([(await send('sent-0')).code, (await putTopic(world, 'made-0')).code]).toEqual([0, 0]);
    await world.ask('DELETE_TOPIC_IN_BROKER', { topic: 'made-0' });
    expect([(await putTopic(world, 'more')).code, refusals(world)]).toEqual([0, ['topicsMax']]);
  }));

test('a client whose new group is refused stays a member of the others', () =>
  withBroker(['consumerGroupsMax=40'], async (world) => {
    const { ask, client } = world;
    await ask('SEND_MESSAGE', sendHeader(), body);
    const pull = (consumerGroup: string) => ask('PULL_MESSAGE', pullHeader({ consumerGroup }));
    let count = 0;
    while ((await pull(`group-${count}`)).code === 0) count++;
    expect((await beat(client, ['new', 'group-0'], [])).remark).toMatch(/consumerGroupsMax/);
    expect((await ask('GET_CONSUMER_LIST_BY_GROUP', { consumerGroup: 'group-0' })).code).toBe(0);
    const config = { ...subscriptionGroupConfig.fallback(), groupName: 'new' };
    await ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, subscriptionGroupConfig.encode(config));
    expect((await beat(client, ['new', 'group-0'], [])).code).toBe(0);
  }));

test('a group in a list is no larger than a request for one group can be', () =>
  withBroker([], async ({ ask }) => {
    const subscriptionDataSet = [{ topic: 'T', expression: 'x'.repeat(70_000) }];
    const list = JSON.stringify({ groupConfigList: [{ groupName: 'large', subscriptionDataSet }] });
    const answer = await ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST', {}, Buffer.from(list));
    expect(answer.remark).toContain('the limit is 65536');
  }));

test('a connection that registers too much loses it, and the others keep theirs', () =>
  withBroker([], async (world) => {
    await using greedy = new RemotingClient(world.runtime, { callTimeoutMs: 60_000 });
    await beat(world.client, ['good'], []);
    const names = (round: number) =>
      Array.from({ length: 100 }, (_, at) => `${round}-${at}`.padEnd(40_000, 'x'));
    let answer = await beat(greedy, [], names(0));
    for (let round = 1; answer.code === 0 && round < 125; round++) {
      answer = await beat(greedy, [], names(round));
    }
    expect(answer.remark).toMatch(/bytes for the members of all groups/);
    const { body: producers } = await world.ask('GET_ALL_PRODUCER_INFO', {});
    const { code } = await world.ask('GET_CONSUMER_LIST_BY_GROUP', { consumerGroup: 'good' });
    expect([producers.length < 100, code, refusals(world)]).toEqual([true, 0, ['members']]);
  }));

test.each(['PULL_MESSAGE', 'POP_MESSAGE'] as const)(
  'consumers that do not read get few large messages by %s, and one that reads gets its own',
  (name) => {
    const small = (disk: Disk) => void Object.assign(disk, { memoryBytes: 512 * MiB });
    const requestOf = (consumerGroup: string) => {
      const pop = {
        queueId: -1,
        maxMsgNums: 1,
        invisibleTime: 60_000,
        pollTime: 20_000,
        bornTime: 0,
        initMode: 0,
      };
      const { code, request } = brokerRequests[name];
      return {
        code,
        fields: request.encode({
          ...pullHeader({ consumerGroup }),
          ...(name === 'POP_MESSAGE' && pop),
        } as never),
      };
    };
    const run = async ({ ask, broker, client, runtime }: BrokerWorld): Promise<void> => {
      await ask('SEND_MESSAGE', sendHeader(), Buffer.alloc(3 * MiB));
      const stalled = await Promise.all(
        Array.from({ length: 60 }, () =>
          runtime.network.dial({ host: '127.0.0.1', port: 10_911 }, DEAF, 1000),
        ),
      );
      // The simulated network takes the first answer.
      for (const round of [1, 2]) {
        await sleep(runtime.clock, 50);
        for (const [at, connection] of stalled.entries()) {
          connection.pause();
          connection.write(frameOf(requestOf(`stalled-${round}-${at}`), round));
          if (round === 1) await sleep(runtime.clock, 5);
        }
      }
      let peak = 0;
      const watch = runtime.clock.every(1, () => {
        peak = Math.max(peak, valuesOf(broker, 'gantry_remoting_buffer_bytes')[0]?.value ?? 0);
      });
      await sleep(runtime.clock, 100);
      let answer = await client.call(BROKER_AT, requestOf('good'));
      for (let count = 0; answer.code === 215 && count < 200; count++) {
        await sleep(runtime.clock, 20);
        answer = await client.call(BROKER_AT, requestOf('good'));
      }
      watch.cancel();
      expect([answer.code, answer.body.length > 3 * MiB]).toEqual([0, true]);
      expect(peak).toBeGreaterThan(32 * MiB);
      expect(peak).toBeLessThanOrEqual(64 * MiB);
    };
    return withBroker(['mappedFileSizeCommitLog=8388608'], run, 1, small);
  },
);

test.each(['PULL_MESSAGE', 'POP_MESSAGE'] as const)(
  'one message for hundreds of waiting requests %s goes out in parts that fit the buffer memory',
  (name) => {
    const small = (disk: Disk) => void Object.assign(disk, { memoryBytes: 512 * MiB });
    const run = async ({ ask, runtime }: BrokerWorld): Promise<void> => {
      await ask('SEND_MESSAGE', sendHeader({ queueId: 1 }), body);
      const { code, request } = brokerRequests[name];
      const pull = { sysFlag: 6, suspendTimeoutMillis: 20_000 };
      const pop = { invisibleTime: 60_000, pollTime: 20_000, bornTime: 0, initMode: 0 };
      let sentBytes = 0;
      const answers = Array.from({ length: 400 }, async (_, at) => {
        await using client = new RemotingClient(runtime, { callTimeoutMs: 30_000 });
        const header = { ...pullHeader({ consumerGroup: `group-${at}`, ...pull }), ...pop };
        const fields = request.encode(header as never);
        let answer = await client.call(BROKER_AT, { code, fields });
        while (answer.code === 215) {
          await sleep(runtime.clock, 100);
          answer = await client.call(BROKER_AT, { code, fields });
        }
        sentBytes += answer.body.length;
        return answer.code;
      });
      await sleep(runtime.clock, 1000);
      await ask('SEND_MESSAGE', sendHeader(), Buffer.alloc(250_000));
      await sleep(runtime.clock, 80);
      expect(sentBytes).toBeGreaterThan(32 * MiB);
      expect(sentBytes).toBeLessThanOrEqual(64 * MiB);
      expect(new Set(await Promise.all(answers))).toEqual(new Set([0]));
    };
    return withBroker(['mappedFileSizeCommitLog=8388608'], run, 1, small);
  },
);
