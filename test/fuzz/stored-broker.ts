/** Starts a broker on a changed copy of a store that has every kind of file, and uses it. */
import { startBroker } from '../../broker/mod.ts';
import { storeOptions } from '../../broker/storing/store-options.ts';
import { RemotingClient } from '../../network/remoting/mod.ts';
import {
  brokerRequests,
  formatProperties,
  PROPERTY,
  parseIp,
  type RequestHeader,
} from '../../protocol/mod.ts';
import { type Disk, type Runtime, sleep } from '../../runtime/mod.ts';
import { MessageStore, QueueQuery, QueueRead } from '../../store/mod.ts';
import { BROKER_AT, brokerConfig, pullHeader, sendHeader } from '../fakes/broker-world.ts';
import { topicOf } from '../simulation/life/group-client.ts';
import { PopClient, Simulation } from '../simulation/mod.ts';

export const LOG_FILE_BYTES = 131_072;
const config = brokerConfig([
  `mappedFileSizeCommitLog=${LOG_FILE_BYTES}`,
  'mappedFileSizeConsumeQueue=200',
  'mapperFileSizeBatchConsumeQueue=368',
  'maxHashSlotNum=10',
  'maxIndexNum=40',
  'mappedFileSizeTimerLog=4096',
  'compactionScheduleInternal=10000',
  'enableLmq=true',
  'enableMultiDispatch=true',
]);
const ATTRIBUTES = {
  orders: '',
  bills: '+queue.type=BatchCQ',
  prices: '+cleanup.policy=COMPACTION',
};
const LIGHT_QUEUE = '%LMQ%a';
/** The messages that wait are due soon after this time. */
const FILL_MS = 29_000;
const SETTLE_MS_MAX = 600_000;

type Requests = typeof brokerRequests;

export async function fillStore(end: 'stopped' | 'killed') {
  const simulation = new Simulation(1, { eventsATurn: 16 });
  const host = simulation.host('broker');
  const runtime = host.boot();
  const broker = await simulation.settle(startBroker(runtime, config));
  await simulation.settle(fill(runtime));
  if (end === 'stopped') await simulation.settle(broker.close());
  const { disk } = host.boot();
  const files = host.snapshot();
  return {
    /** Only to read the samples. */
    disk,
    /** Rejects if the broker refuses to start, or meets a bug. */
    run: async (change: (disk: Disk) => void, use = useBroker): Promise<void> => {
      const later = new Simulation(1, { eventsATurn: 16 });
      const next = later.host('broker', { wallClock: { offsetMs: Math.ceil(simulation.nowMs) } });
      next.replaceDisk(files);
      const restarted = next.boot();
      change(restarted.disk);
      await later.settle(use(restarted), SETTLE_MS_MAX);
    },
  };
}

/** Changes bytes of a file, which gets the size `fileBytes`. */
export function writeAt(
  disk: Disk,
  path: string,
  bytes: Buffer,
  { at = 0, fileBytes = bytes.length },
) {
  const file = disk.open(path, 'existing');
  file.resize(at);
  file.write(bytes, at);
  file.resize(fileBytes);
  file.close();
}

async function fill(runtime: Runtime): Promise<void> {
  const { ask, pop, send } = clientOf(runtime);
  // Turns the metadata journal on.
  await ask('PREPARE_REPLICA', { needsSnapshot: true });
  for (const [topic, attributes] of Object.entries(ATTRIBUTES)) {
    await ask('UPDATE_AND_CREATE_TOPIC', topicOf(topic, attributes));
    await send(topic);
    await send(topic);
  }
  await send('orders', { DELAY: '4' });
  await send('orders', { TIMER_DELAY_SEC: '30' });
  await send('orders', { TRAN_MSG: 'true', PGROUP: 'producers' });
  await send('orders', { [PROPERTY.INNER_MULTI_DISPATCH]: LIGHT_QUEUE });
  for (const topic of ['orders', LIGHT_QUEUE]) {
    await ask('UPDATE_CONSUMER_OFFSET', {
      consumerGroup: topic,
      topic,
      queueId: 0,
      commitOffset: 1,
    });
  }
  await pop.ask();
  await pop.ask({ consumerGroup: 'ordered', order: true });
  await sleep(runtime.clock, FILL_MS);
}

/** Many times faster than a broker, for the files that only the store reads. */
export async function useStore(runtime: Runtime): Promise<void> {
  const host = { address: parseIp('127.0.0.1'), port: config.listenPort };
  const store = await MessageStore.open(
    runtime,
    storeOptions(config, host, runtime.disk.memoryBytes),
  );
  const [query, read] = [new QueueQuery(), new QueueRead()];
  for (const topic of Object.keys(ATTRIBUTES)) {
    query.queue = store.topic(topic).queue(0);
    store.read(query, read);
    if (read.messages > 0 && !store.copy(read, Buffer.allocUnsafe(read.bytes), 0)) {
      store.repair(query.queue, 0, read.nextOffset);
    }
    store.keys.find({ topic, key: 'key', hitsMax: 10, beginMs: 0, endMs: Number.MAX_SAFE_INTEGER });
  }
  store.light.find(LIGHT_QUEUE)?.read(0, 10);
  await sleep(runtime.clock, 50);
  await store.close();
}

export async function useBroker(runtime: Runtime): Promise<void> {
  const broker = await startBroker(runtime, config);
  const { ask, pop, send } = clientOf(runtime);
  for (const topic of Object.keys(ATTRIBUTES)) {
    await ask('PULL_MESSAGE', pullHeader({ topic }));
    await send(topic);
  }
  await ask('PULL_MESSAGE', pullHeader({ topic: LIGHT_QUEUE, consumerGroup: LIGHT_QUEUE }));
  await ask('QUERY_MESSAGE', {
    topic: 'orders',
    key: 'key',
    maxNum: 10,
    beginTimestamp: 0,
    endTimestamp: Number.MAX_SAFE_INTEGER,
  });
  await sleep(runtime.clock, 2500);
  await pop.ask();
  await pop.ask({ consumerGroup: 'ordered', order: true });
  await broker.close();
}

function clientOf(runtime: Runtime) {
  const client = new RemotingClient(runtime, { callTimeoutMs: 60_000 });
  const ask = <N extends keyof Requests>(name: N, header: RequestHeader<Requests, N>) => {
    const { code, request } = brokerRequests[name];
    return client.call(BROKER_AT, {
      code,
      fields: request.encode(header as never),
      body: Buffer.from('x'),
    });
  };
  return {
    ask,
    pop: new PopClient((request) => client.call(BROKER_AT, request), { invisibleTime: 30_000 }),
    send: (topic: string, more: Record<string, string> = {}) => {
      const properties = formatProperties(new Map(Object.entries({ KEYS: 'key', ...more })));
      return ask('SEND_MESSAGE', sendHeader({ topic, properties }));
    },
  };
}
