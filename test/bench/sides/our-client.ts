/**
 * A load through Gantry's client as it is built, used as an application would use it. It takes the
 * commands `send` and `read` of load-process.ts. `node our-client.ts name-server`
 */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as Client from '../../../client/mod.ts';
import { BENCH_TOPIC } from '../frames.ts';
import type { Answer } from './load-process.ts';

const built = new URL('../../../dist/client.js', import.meta.url).href;
const { Consumer, Producer } = (await import(built)) as typeof Client;
const [nameServers = ''] = process.argv.slice(2);
const producer = Producer.start({ nameServers });
const body = Buffer.alloc(1024, 'a');

for await (const line of createInterface(process.stdin)) {
  const words = new URLSearchParams(line.replaceAll(' ', '&'));
  const number = (key: string): number => Number(words.get(key));
  const answer = words.get('do') === 'send' ? send(number) : read(words.get('group') ?? '', number);
  console.log(JSON.stringify(await answer));
}
process.exit(0);

/** `depth` loops, each of which waits for its message before it sends the next. */
async function send(number: (key: string) => number): Promise<Partial<Answer>> {
  const state = { sent: 0, accepted: 0, isOver: false };
  const loop = async (): Promise<void> => {
    while (!state.isOver) {
      state.sent++;
      const message = { topic: BENCH_TOPIC, body, tags: 'TagA', keys: ['order-20250919-000123'] };
      await producer.send(message);
      state.accepted++;
    }
  };
  await producer.queues(BENCH_TOPIC);
  const loops = Promise.all(Array.from({ length: number('depth') }, loop));
  await sleep(number('lead') * 1000);
  const measured = await measure(() => state.accepted, sleep(number('seconds') * 1000));
  state.isOver = true;
  await loops;
  return { ...measured, sent: state.sent, accepted: state.accepted };
}

/** A new member of the group consumes `most` messages, or until the time is over. */
async function read(group: string, number: (key: string) => number): Promise<Partial<Answer>> {
  const [first, last] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const most = number('most');
  let count = 0;
  await using _consumer = await Consumer.start({
    nameServers,
    group,
    subscriptions: { [BENCH_TOPIC]: '*' },
    onMessage: () => {
      if (++count === 1) first.resolve();
      if (count === most) last.resolve();
    },
  });
  await first.promise;
  const end = Promise.race([last.promise, sleep(number('seconds') * 1000)]);
  return { ...(await measure(() => count, end)), sent: 0, accepted: 0 };
}

async function measure(count: () => number, end: Promise<void>) {
  console.log('begin');
  const [before, startedMs] = [count(), performance.now()];
  await end;
  console.log('end');
  return { count: count() - before, seconds: (performance.now() - startedMs) / 1000 };
}
