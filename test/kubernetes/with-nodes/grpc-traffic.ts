/** RocketMQ's own gRPC client for Node, which sends and receives while a test changes something. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Producer, SimpleConsumer } from 'rocketmq-client-nodejs';
import { until } from '../until.ts';
import { SLOW_MS } from './namespace.ts';

interface Traffic {
  readonly sent: number;
  /** The errors that the application got. */
  readonly failures: readonly string[];
}

const ignore = (): void => undefined;
/** The default timeout of three seconds is too short for an overloaded machine. */
const OPTIONS = {
  namespace: '',
  requestTimeout: 30_000,
  logger: { info: ignore, warn: ignore, error: ignore, debug: ignore },
};

/** Resolves when all messages from before, during and after `change` have been received. */
export async function withGrpcTraffic(
  endpoints: string,
  topic: string,
  change: () => Promise<void>,
): Promise<Traffic> {
  const producer = new Producer({ ...OPTIONS, endpoints, maxAttempts: 1 });
  const subscriptions = new Map([[topic, '*']]);
  const consumer = new SimpleConsumer({
    ...OPTIONS,
    endpoints,
    consumerGroup: 'outside',
    subscriptions,
    awaitDuration: 5000,
    maxRetryAttempts: 1,
  });
  await using clients = new AsyncDisposableStack();
  for (const client of [producer, consumer]) {
    await client.startup();
    clients.defer(() => client.shutdown());
  }
  const sent: string[] = [];
  const received = new Set<string>();
  const failures: string[] = [];
  await using _sending = repeat(failures, async () => {
    sent.push((await producer.send({ topic, body: Buffer.from('hello') })).messageId);
  });
  await using _receiving = repeat(failures, async () => {
    for (const message of await consumer.receive(32, 60_000)) {
      await consumer.ack(message);
      received.add(message.messageId);
    }
  });
  const awaitMore = async (): Promise<number> => {
    const count = sent.length + 20;
    await until(
      () => sent.length >= count && sent.slice(0, count).every((id) => received.has(id)),
      () =>
        `${received.size} of ${sent.length} messages have arrived; ${failures.slice(0, 3).join('; ')}`,
      SLOW_MS,
    );
    return count;
  };
  await awaitMore();
  await change();
  return { sent: await awaitMore(), failures };
}

/** Repeats `step` until the scope is left. */
function repeat(failures: string[], step: () => Promise<void>): AsyncDisposable {
  const stop = new AbortController();
  const loop = (async () => {
    while (!stop.signal.aborted) {
      await step().catch((error: unknown) => failures.push(String(error)));
      await sleep(10);
    }
  })();
  return {
    [Symbol.asyncDispose]: () => {
      stop.abort();
      return loop;
    },
  };
}
