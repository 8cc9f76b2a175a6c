// Sends a message through the proxy and receives it, with RocketMQ's own gRPC client for Node.
// gRPC clients do not create topics, so the topic must exist.
//
//   bin/gantry up
//   bin/gantry admin topic create Hello
//   node examples/grpc-client.mjs [host:port]
//
// Outside of this repository, run `npm install rocketmq-client-nodejs` first.
import { Producer, SimpleConsumer } from 'rocketmq-client-nodejs';

const endpoints = process.argv[2] ?? '127.0.0.1:8081';
const topic = 'Hello';
// The client's default logger writes to a file, and prints a harmless error at shutdown.
const ignore = () => undefined;
const logger = { debug: ignore, info: ignore, warn: console.warn, error: console.error };

const producer = new Producer({ endpoints, logger });
await producer.startup();
const { messageId } = await producer.send({ topic, body: Buffer.from('hi from gRPC') });
await producer.shutdown();

const consumer = new SimpleConsumer({
  endpoints,
  logger,
  consumerGroup: 'grpc-readers',
  subscriptions: new Map([[topic, '*']]),
  awaitDuration: 5000,
});
await consumer.startup();
let hasArrived = false;
while (!hasArrived) {
  for (const message of await consumer.receive()) {
    console.log(`received: ${message.body.toString()}`);
    await consumer.ack(message);
    hasArrived ||= message.messageId === messageId;
  }
}
await consumer.shutdown();
