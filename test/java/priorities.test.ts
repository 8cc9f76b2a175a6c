/** A store with priorities, group attributes and suspended messages goes to RocketMQ 5.5 and back. */
import { expect, test } from 'vitest';
import { subscriptionGroupConfig } from '../../protocol/bodies/mod.ts';
import type { BrokerProcess } from '../processes/broker-process.ts';
import { startBroker } from '../processes/gantry.ts';
import { startNewerBroker } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { PopClient } from '../simulation/mod.ts';
import { createTopic, send } from './pending.ts';

const GET_MAX_OFFSET = 30;
const UPDATE_GROUP = 200;
const GET_GROUP = 352;
const HOUR_MS = 3_600_000;
/** Long enough that the next broker must end the suspension. */
const SUSPENDED_MS = 10_000;
/** Priority and queue. Retries are read last, so the suspended message ends the list. */
const DELIVERIES = ['3 in 3', '2 in 2', '1 in 1', '0 in 0', '9 in 3'].map(
  (one) => `${one}, 0 retries`,
);

test('each broker finishes what the other has left, in the order of priority', async () => {
  using scratch = new Scratch();
  const options = { brokerName: 'broker-a', useSeparateRetryQueue: true };
  const place = { address: '127.0.77.1:10911', folder: scratch.path, options };
  await using first = await startBroker(place);
  await leave(first, 'FromGantry');
  await first.process.stop('SIGTERM');

  await using java = await startNewerBroker(place);
  expect(await finish(java, 'FromGantry')).toEqual(DELIVERIES);
  await leave(java, 'FromJava');
  await java.process.stop('SIGTERM');

  await using again = await startBroker(place);
  expect(await finish(again, 'FromJava')).toEqual(DELIVERIES);
});

/** The topic has four queues, and a group of the same name. Its first message is suspended. */
async function leave({ address }: BrokerProcess, topic: string): Promise<void> {
  using wire = await Wire.connect(address);
  await createTopic(wire, topic, '+message.type=PRIORITY', 4);
  const group = { groupName: topic, attributes: { '+priority.factor': '100' } };
  await wire.success({ code: UPDATE_GROUP, body: Buffer.from(JSON.stringify(group)) });
  const queues = [];
  for (const priority of [1, 9, 0, 2, 3]) {
    queues.push((await send(wire, topic, { _SYS_MSG_PRIORITY_: priority }))['queueId']);
  }
  expect(queues).toEqual(['1', '3', '0', '2', '3']);
  // RocketMQ's queues get a message a moment after its answer.
  const lastQueue = { code: GET_MAX_OFFSET, fields: { topic, queueId: 3 } };
  await expect.poll(async () => (await wire.success(lastQueue)).fields['offset']).toBe('2');
  const popClient = popClientOf(wire, topic);
  for (const first of await popClient.pop({ bornTime: Date.now(), maxMsgNums: 1 })) {
    expect(await popClient.change(first, SUSPENDED_MS, true)).not.toBe(first);
  }
}

async function finish({ address }: BrokerProcess, topic: string): Promise<string[]> {
  using wire = await Wire.connect(address);
  const { body } = await wire.success({ code: GET_GROUP, fields: { group: topic } });
  expect([...subscriptionGroupConfig.decode(body).attributes]).toEqual([
    ['priority.factor', '100'],
  ]);
  const popClient = popClientOf(wire, topic);
  const seen: string[] = [];
  for (
    const deadline = performance.now() + 90_000;
    seen.length < 5 && performance.now() < deadline;
  ) {
    for (const message of await popClient.pop({ bornTime: Date.now(), maxMsgNums: 1 })) {
      const { handle, properties, retries } = message;
      seen.push(`${properties.get('_SYS_MSG_PRIORITY_')} in ${handle.queueId}, ${retries} retries`);
      expect(await popClient.ack(message)).toBe(0);
    }
  }
  return seen;
}

function popClientOf(wire: Wire, topic: string): PopClient {
  const usual = { topic, consumerGroup: topic, invisibleTime: HOUR_MS, pollTime: 1000 };
  return new PopClient((request) => wire.call(request), usual);
}
