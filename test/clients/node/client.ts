/** `ali-ons`, a client for Node by others, with the common command line of `test/clients`. */
import { Consumer, Message, Producer } from 'ali-ons';

const say = (...words: readonly unknown[]): void => console.log(...words);
const logger = { info() {}, warn() {}, error: say, debug() {} };
const [command, nameSrv = '', topic = '', ...rest] = process.argv.slice(2);
const { ACCESS_KEY: accessKey, SECRET_KEY: secretKey } = process.env;
const options = { nameSrv, accessKey, secretKey, httpclient: {}, logger, rebalanceInterval: 1000 };

async function send(tag: string, texts: readonly string[]): Promise<void> {
  const producer = new Producer({ ...options, producerGroup: 'senders' });
  await producer.ready();
  for (const text of texts) {
    const message = new Message(topic, tag, text);
    message.keys = [text];
    if (text.startsWith('level')) message.delayTimeLevel = 3;
    if (text.startsWith('timer')) message.properties['TIMER_DELAY_SEC'] = '3';
    const { sendStatus } = await producer.send(message);
    if (sendStatus !== 'SEND_OK') throw new Error(`send status ${sendStatus}`);
    say('sent', text);
  }
  await producer.close();
}

async function consume(consumerGroup: string, expression: string): Promise<void> {
  const consumer = new Consumer({
    ...options,
    consumerGroup,
    consumeFromWhere: 'CONSUME_FROM_FIRST_OFFSET',
  });
  // Before its first heartbeat a group has no retry topic: the client reports that and goes on.
  consumer.on('error', () => undefined);
  // It only accepts functions that are declared as async.
  consumer.subscribe(topic, expression, async (message) => {
    const text = message.body.toString();
    say('got', text, message.reconsumeTimes);
    await Promise.resolve();
    if (text.startsWith('again') && message.reconsumeTimes === 0) throw new Error('at first');
  });
  await consumer.ready();
  say('started');
  await new Promise((resolve) => process.once('SIGTERM', resolve));
  await consumer.close();
  say('stopped');
}

const [first = '', ...others] = rest;
await (command === 'send' ? send(first, others) : consume(first, others[0] ?? '*'));
process.exit(0);
