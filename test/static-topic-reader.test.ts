import { expect, test } from 'vitest';
import { Reader } from '../client/mod.ts';
import { Simulation } from '../simulation/mod.ts';
import { sendHeader } from './fakes/broker-world.ts';
import { StaticTopic, TOPIC } from './fakes/static-topic.ts';

test('a reader of a queue that has moved gets the offsets that the senders were told', async () => {
  const simulation = new Simulation(1);
  const topic = new StaticTopic(simulation, ['a', 'b']);
  const send = async (broker: string): Promise<number> => {
    const header = sendHeader({ topic: TOPIC, queueId: 0 });
    const { fields } = await topic.ask(broker, 'SEND_MESSAGE', header, Buffer.from('m'));
    return Number(fields['queueOffset']);
  };
  await topic.start('a', 'b');
  await topic.create('a');
  const sent = [await send('a')];
  await topic.move(0, 'b');
  sent.push(await send('b'));

  const read: number[] = [];
  const starting = Reader.start(simulation.host('reader').boot(), {
    nameServers: 'names:9876',
    topic: TOPIC,
    startFrom: 'first',
    onMessage: ({ queueOffset }) => void read.push(queueOffset),
  });
  await simulation.settle(starting);
  await simulation.run(5000);
  expect(read).toEqual(sent);
});
