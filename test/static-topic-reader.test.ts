import { expect, test } from 'vitest';
import { Reader } from '../client/mod.ts';
import { sendHeader } from './fakes/broker-world.ts';
import { StaticTopic, TOPIC } from './fakes/static-topic.ts';
import { NAME_SERVER } from './simulation/clusters/specs.ts';

test('a reader of a queue that has moved gets the offsets that the senders were told', async () => {
  const topic = await StaticTopic.start(['a', 'b']);
  const { runtime, simulation } = topic.cluster;
  const send = async (broker: string): Promise<number> => {
    const header = sendHeader({ topic: TOPIC, queueId: 0 });
    const { fields } = await topic.ask(broker, 'SEND_MESSAGE', header, Buffer.from('m'));
    return Number(fields['queueOffset']);
  };
  await topic.create('a');
  const sent = [await send('a')];
  await topic.move(0, 'b');
  sent.push(await send('b'));

  const read: number[] = [];
  const starting = Reader.start(runtime, {
    nameServers: NAME_SERVER,
    topic: TOPIC,
    startFrom: 'first',
    onMessage: ({ queueOffset }) => void read.push(queueOffset),
  });
  await simulation.settle(starting);
  await simulation.run(5000);
  expect(read).toEqual(sent);
});
