/**
 * Node applications that run where the names of a cluster can be resolved. The argument is a
 * `TrafficOrder` as JSON. They write a history, and end at SIGTERM.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { startNodeProducer } from '../applications/node-clients.ts';
import { startReceiving } from '../applications/receiving.ts';
import { Sending } from '../applications/sending.ts';
import type { Write } from '../history/events.ts';
import { writerOf } from '../history/history-file.ts';
import type { TrafficOrder } from './traffic.ts';

const LOOK_MS = 100;

const order = JSON.parse(process.argv[2] ?? '') as TrafficOrder;
const { name, topic, group = 'traffic', senders = 4, bodyBytes = 0 } = order;
const runtime = nodeRuntime();
const access = {
  runtime,
  nameServers: order.nameServers.split(';'),
  // Groups of these tests come and go within seconds.
  nodeOptions: { routePollMs: 1000, host: '127.0.0.1', ...order.security },
};
const append = writerOf(order.historyFile);
/** The topic may have messages of other clients, too. */
const write: Write = (happening) => {
  if (happening.type !== 'delivered' || happening.id.startsWith(name)) append(happening);
};
const readPauseMs = (): number => Number(readFileSync(order.pauseFile, 'utf8'));

const member = { kind: 'node', group, member: group, topic, from: 'first' } as const;
const consumer = await startReceiving(access, member, write);
const producer = startNodeProducer(access);
process.once('SIGTERM', () => {
  void Promise.all([consumer.close(), producer.close()]).then(() => process.exit(0));
});

const filler = bodyBytes === 0 ? undefined : randomBytes(bodyBytes).toString('base64');
const sendings = Array.from({ length: senders }, (_, index) => {
  const plan = { name: `${name}-${index}`, topic, filler, pauseMs: readPauseMs() };
  return new Sending(runtime, producer, plan, write).start();
});
console.log('started');
for (let pauseMs = readPauseMs(); pauseMs >= 0; pauseMs = readPauseMs()) {
  for (const sending of sendings) sending.pauseMs = pauseMs;
  await sleep(LOOK_MS);
}
await Promise.all(sendings.map((sending) => sending.stop()));
console.log('stopped');
