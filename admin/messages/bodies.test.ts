import { expect, test } from 'vitest';
import { Producer } from '../../client/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { NAME_SERVER, singleBrokers } from '../../test/simulation/clusters/specs.ts';
import { lookUpMasters } from '../brokers/masters.ts';
import { connect } from '../connection.ts';
import { withPlainBody } from './bodies.ts';
import { listMessages } from './list.ts';
import { type MessageScan, scanMessages } from './scanning.ts';
import { requireMessages } from './search.ts';

test('only a read that shows or searches a body inflates it', () =>
  SimulatedCluster.run(singleBrokers(1), async ({ runtime }) => {
    const [topic, body] = ['orders', 'text'.repeat(5000)];
    await using connection = connect(runtime, { nameServers: [NAME_SERVER] });
    await connection.admin.putTopic({ topic, readQueues: 1, writeQueues: 1 });
    await sleep(runtime.clock, 100);
    await using producer = Producer.start(runtime, { nameServers: NAME_SERVER });
    const { messageId: id } = await producer.send({ topic, body });
    await sleep(runtime.clock, 1000);

    const [stored] = await requireMessages(connection, { topic, id });
    expect(stored.body.length).toBeLessThan(200);
    expect(await requireMessages(connection, { id: stored.offsetMessageId })).toEqual([stored]);
    const plain = await withPlainBody(connection, stored);
    expect(plain.body.toString()).toBe(body);
    expect((await listMessages(connection, { topic, count: 1 })).messages).toEqual([plain]);

    const masters = await lookUpMasters(connection);
    const queues = await connection.admin.topicStatus(topic);
    const sizes = async (more: Partial<MessageScan>) => {
      const scan = { queues, isForwards: true, positions: new Map(), count: 1, ...more };
      return (await scanMessages(masters, scan, (one) => one.body.length)).messages;
    };
    expect(await sizes({})).toEqual([stored.body.length]);
    expect(await sizes({ withBodies: true })).toEqual([body.length]);
    expect(await sizes({ text: 'texttext' })).toEqual([body.length]);
  }));
