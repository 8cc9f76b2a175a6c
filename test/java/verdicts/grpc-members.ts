/**
 * Runs unmodified gRPC consumers with the habits of `situations.ts`.
 *
 * Usage: grpc-members.ts endpoint group,topic,instance,habit,tags,setting ... Prints "ready".
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { SimpleConsumer } from 'rocketmq-client-nodejs';

/** The least that a proxy accepts. */
const SHORT_MS = 10_000;
const LONG_MS = 3_600_000;

const [endpoints = '', ...members] = process.argv.slice(2);

async function consume(
  consumer: SimpleConsumer,
  habit: string,
  invisibleMs: number,
): Promise<void> {
  for (;;) {
    const views = await consumer
      .receive(habit === 'slow' ? 1 : 8, invisibleMs)
      .catch(() => sleep(1000, []));
    for (const view of views) {
      if (habit === 'hangs') return;
      if (habit === 'slow') await sleep(200);
      if (habit === 'fails' || view.body.toString() === 'poison') continue;
      await consumer.ack(view).catch(() => undefined);
    }
  }
}

for (const member of members) {
  const [consumerGroup = '', topic = '', , habit = '', tags = '*', setting] = member.split(',');
  const subscriptions = new Map([[topic, tags]]);
  const options = { endpoints, namespace: '', consumerGroup, subscriptions, awaitDuration: 5000 };
  const consumer = new SimpleConsumer(options);
  await consumer.startup();
  // Retries show a failing handler and a blocked order. Other messages must stay in flight.
  void consume(consumer, habit, habit === 'fails' || setting === 'ordered' ? SHORT_MS : LONG_MS);
}
console.log('ready');
