/**
 * Measures the memory of our producer in a burst, and checks that each message is stored once.
 * `node test/bench/burst.ts [messages]`. Each way of sending gets a process and a topic of its own.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type * as Client from '../../client/mod.ts';

const NAME_SERVER = '127.0.28.2:9876';
const BROKER = '127.0.28.1:10911';
const BODY_BYTES = 100;
const QUEUES = 4;

const built = new URL('../../dist/client.js', import.meta.url).href;
const { Admin, Producer, Reader } = (await import(built)) as typeof Client;
const [countText = '1000000', chosenWay] = process.argv.slice(2);
const count = Number(countText);

if (chosenWay === undefined) await compareWays();
else await sendAll(chosenWay);

async function compareWays(): Promise<void> {
  // The sending process does not load these, so that its memory is that of the client alone.
  const { startBroker, startNameServer } = await import('../processes/gantry.ts');
  const { Scratch } = await import('../processes/scratch.ts');
  using scratch = new Scratch();
  await using _names = await startNameServer(NAME_SERVER, scratch.path);
  const place = { address: BROKER, folder: scratch.path, nameServer: NAME_SERVER };
  await using _broker = await startBroker(place);
  await using admin = Admin.start({ nameServers: NAME_SERVER });
  for (const way of ['unawaited', 'awaits-room']) {
    await admin.putTopic({ topic: way, broker: BROKER, readQueues: QUEUES, writeQueues: QUEUES });
    while ((await admin.findRoute(way)) === undefined) await promisify(setTimeout)(100);
    const words = [import.meta.filename, countText, way];
    const { stdout } = await promisify(execFile)(process.execPath, words);
    const stored = (await admin.topicStatus(way)).reduce((sum, it) => sum + it.offsetMax, 0);
    const distinct = await countDistinct(way, stored);
    console.log(`${way}: ${stdout.trim()}; ${stored} stored, ${distinct} distinct`);
    if (stored !== count || distinct !== count) process.exitCode = 1;
  }
}

async function sendAll(way: string): Promise<void> {
  const producer = Producer.start({ nameServers: NAME_SERVER });
  let failedCount = 0;
  const noteFailure = (): void => void failedCount++;
  const startMs = performance.now();
  for (let index = 0; index < count; index++) {
    if (way === 'awaits-room') await producer.waitForRoom();
    producer.send({ topic: way, body: String(index).padEnd(BODY_BYTES) }).catch(noteFailure);
  }
  await producer.close();
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  const peakMiB = Math.round(process.resourceUsage().maxRSS / 1024);
  console.log(`${seconds} s, peak ${peakMiB} MiB resident, ${failedCount} rejected`);
}

async function countDistinct(topic: string, stored: number): Promise<number> {
  const seen = new Set<number>();
  const done = Promise.withResolvers<void>();
  let left = stored;
  await using _reader = await Reader.start({
    nameServers: NAME_SERVER,
    topic,
    startFrom: 'first',
    onMessage: ({ body }) => {
      seen.add(Number(body.toString()));
      if (--left === 0) done.resolve();
    },
  });
  if (stored > 0) await done.promise;
  return seen.size;
}
