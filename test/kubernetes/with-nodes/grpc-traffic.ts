/** RocketMQ's own gRPC client for Node, which sends and receives while a test changes something. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Producer, SimpleConsumer } from 'rocketmq-client-nodejs';
import { check, describeViolations } from '../../history/checker.ts';
import { Recording } from '../../history/recording.ts';
import { awaitDeliveries } from '../traffic.ts';
import { until } from '../until.ts';
import { SLOW_MS } from './namespace.ts';

interface GrpcOutcome {
  readonly violations: readonly string[];
  /** The errors that the application got. */
  readonly failures: readonly string[];
}

const GROUP = 'outside';
const ignore = (): void => undefined;
/** The default timeout of three seconds is too short for an overloaded machine. */
const OPTIONS = {
  namespace: '',
  requestTimeout: 30_000,
  logger: { info: ignore, warn: ignore, error: ignore, debug: ignore },
};

/** Sends and receives before, during and after `change`. */
export async function withGrpcTraffic(
  endpoints: string,
  topic: string,
  change: () => Promise<void>,
): Promise<GrpcOutcome> {
  const producer = new Producer({ ...OPTIONS, endpoints, maxAttempts: 1 });
  const subscriptions = new Map([[topic, '*']]);
  const consumer = new SimpleConsumer({
    ...OPTIONS,
    endpoints,
    consumerGroup: GROUP,
    subscriptions,
    awaitDuration: 5000,
    maxRetryAttempts: 1,
  });
  await using clients = new AsyncDisposableStack();
  for (const client of [producer, consumer]) {
    await client.startup();
    clients.defer(() => client.shutdown());
  }
  const recording = new Recording();
  const { write } = recording;
  const failures: string[] = [];
  write({ type: 'subscribed', group: GROUP, member: GROUP, topic, from: 'first' });
  await using _receiving = repeat(failures, async () => {
    for (const message of await consumer.receive(32, 60_000)) {
      await consumer.ack(message);
      write({ type: 'delivered', id: message.body.toString(), group: GROUP });
    }
  });
  let count = 0;
  await using sending = repeat(failures, async () => {
    const id = String(count++);
    write({ type: 'send', id, client: GROUP, topic });
    await producer.send({ topic, body: Buffer.from(id) });
    write({ type: 'acknowledged', id });
  });
  const untilMoreArrive = (): Promise<void> => {
    const wanted = String(count + 20);
    return until(
      () => recording.events.some((it) => it.type === 'delivered' && it.id === wanted),
      () => `Message ${wanted} has not arrived; ${failures.slice(0, 3).join('; ')}`,
      SLOW_MS,
    );
  };
  await untilMoreArrive();
  await change();
  await untilMoreArrive();
  await sending[Symbol.asyncDispose]();
  const history = await awaitDeliveries(() => recording.read(), SLOW_MS);
  return { violations: describeViolations(check(history)), failures };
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
