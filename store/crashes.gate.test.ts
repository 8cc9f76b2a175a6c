/**
 * A store without a broker, on a machine with faults. It appends in every turn. At each start,
 * every confirmed message must be found in its queue and by its key. Half of the queues hold
 * batches. In some seeds the index is gone at some starts; keys are then checked once it is
 * rebuilt.
 */
import { describe, expect, test } from 'vitest';
import {
  decodeRecord,
  decodeRecords,
  encodeBatch,
  messagesIn,
  WHOLE_BATCH,
} from '../protocol/mod.ts';
import { assert, makeDurableFolder, type Runtime, replaceFile, sleep } from '../runtime/mod.ts';
import { forbidGlobals } from '../test/simulation/core/forbidden-globals.ts';
import { isExpected } from '../test/simulation/faults/expected-exits.ts';
import { injectFaults } from '../test/simulation/faults/fault-injector.ts';
import type { Trouble } from '../test/simulation/faults/faults.ts';
import { Prng, Simulation } from '../test/simulation/mod.ts';
import { replay, seeds, slices } from '../test/simulation/seeds.ts';
import {
  Append,
  Appended,
  defaultStoreOptions,
  MessageStore,
  QueueQuery,
  QueueRead,
  type StoreOptions,
} from './mod.ts';

const TOPIC = 'orders';
const BATCH_TOPIC = 'batches';
const BATCH_MESSAGES_MAX = 4;
const TOPICS = {
  topicConfigTable: {
    [BATCH_TOPIC]: { topicName: BATCH_TOPIC, attributes: { 'queue.type': 'BatchCQ' } },
  },
};
const ROOT = '/data/store';
const DURATION_MS = 4_000;

const sometimes: readonly Trouble[] = ['kill', 'full disk', 'slow disk', 'pause'];

interface Plan {
  readonly flushMode: StoreOptions['flushMode'];
  readonly always: readonly Trouble[];
  /** The disk says it has synced and has not. */
  readonly syncsNothing?: boolean;
}

interface Placed {
  readonly queueId: number;
  readonly queueOffset: number;
  readonly body: string;
}

/** The confirmed messages and counters, kept across restarts. */
interface Ledger {
  readonly confirmed: Placed[];
  readonly broken: string[];
  starts: number;
  appends: number;
}

interface Load {
  /** Number of queues of each of the two topics. */
  readonly queues: number;
  readonly appendsMax: number;
  readonly bodyBytesMax: number;
  readonly losesIndex: boolean;
}

const durable: Plan = { flushMode: 'SYNC_FLUSH', always: ['power cut'] };
const MANY = { quick: 10, gate: 50, search: 2000 };
const rules = [
  { rule: 'after a sync is there at every later start', plan: durable, counts: MANY },
  {
    // A sync that fails ends the process; the next one must not trust what it can read.
    rule: 'is there although syncs failed before',
    plan: { ...durable, always: ['power cut', 'failing syncs'] },
    counts: MANY,
  },
  {
    rule: 'after a write survives the process',
    plan: { flushMode: 'ASYNC_FLUSH', always: ['kill'] },
    counts: { quick: 5, gate: 25, search: 1000 },
  },
] as const;

describe.each(rules)('what a store confirmed $rule', ({ counts, plan }) => {
  test.each(slices(counts, 25))('seeds %s', async (_, slice) => {
    const total = { confirmed: 0, starts: 0 };
    for (const seed of slice) {
      const { broken, confirmed, starts } = await run(seed, plan);
      expect(broken.slice(0, 5), replay(seed)).toEqual([]);
      total.confirmed += confirmed.length;
      total.starts += starts;
    }
    expect(Math.min(total.confirmed, total.starts)).toBeGreaterThan(slice.length);
  });
});

test('one seed, one history', async () => {
  for (const seed of seeds({ quick: 1, gate: 3, search: 3 })) {
    expect((await run(seed, durable)).fingerprint).toBe((await run(seed, durable)).fingerprint);
  }
});

test('the checker can tell: a disk that does not sync loses messages', async () => {
  const broken: string[] = [];
  for (const seed of [1, 2, 3, 4, 5]) {
    // On such a disk the store may also refuse to start, which says nothing about the checker.
    const outcome = await run(seed, { ...durable, syncsNothing: true }).catch(() => undefined);
    broken.push(...(outcome?.broken ?? []));
  }
  expect(broken).not.toEqual([]);
});

async function run(seed: number, plan: Plan) {
  using _ = forbidGlobals();
  const swarm = new Prng(seed).stream('swarm');
  const simulation = new Simulation(seed, { eventsATurn: 64 });
  const syncsNothing = plan.syncsNothing === true;
  const host = simulation.host('store', { disk: { syncsNothing }, mayDieOf: isExpected });
  const ledger: Ledger = { confirmed: [], broken: [], starts: 0, appends: 0 };
  const load = {
    queues: swarm.between(1, 4),
    appendsMax: swarm.pick([1, 3, 12]),
    bodyBytesMax: swarm.pick([50, 500, 6_000]),
    losesIndex: new Prng(seed).stream('index').below(3) === 0,
  };
  const options = drawOptions(swarm, plan);
  host.start((runtime) => work(runtime, options, load, ledger));
  await injectFaults({
    simulation,
    hosts: [host],
    clients: [],
    always: plan.always,
    sometimes,
    durationMs: DURATION_MS,
  });
  if (plan.always.includes('power cut')) host.crash();
  else host.kill();
  if (!host.isRunning) host.restart();
  await simulation.run(300);
  return { ...ledger, fingerprint: simulation.history.fingerprint };
}

/** Small files, so that logs, queues and indexes roll. */
function drawOptions(prng: Prng, { flushMode }: Plan): StoreOptions {
  return {
    ...defaultStoreOptions,
    folder: ROOT,
    storeHost: { address: Buffer.from([10, 0, 0, 1]), port: 10_911 },
    flushMode,
    commitLogFileBytes: prng.pick([32, 256, 4_096]) * 1024,
    consumeQueueFileBytes: prng.pick([2_000, 20_000]),
    batchQueueFileBytes: prng.pick([460, 46_000]),
    indexSlots: prng.pick([10, 100]),
    indexEntries: prng.pick([40, 400]),
    bodyBytesMax: 16 * 1024,
    checkpointIntervalMs: prng.pick([50, 500, 10_000]),
    // The disk is full for a short time only; no confirmed message may be removed because of it.
    mayCleanForcibly: false,
  };
}

/**
 * The program of the host: opens the store, looks for all confirmed messages, then appends until it
 * is killed.
 */
async function work(
  runtime: Runtime,
  options: StoreOptions,
  load: Load,
  ledger: Ledger,
): Promise<void> {
  makeDurableFolder(runtime.disk, ROOT);
  // Like a broker, which saves a topic before it takes messages.
  replaceFile(runtime.disk, `${ROOT}/config/topics.json`, JSON.stringify(TOPICS));
  if (load.losesIndex && runtime.random.below(2) === 0) await runtime.disk.remove(`${ROOT}/index`);
  const store = await MessageStore.open(runtime, options);
  ledger.starts++;
  const { confirmed } = ledger;
  ledger.broken.push(...findLost(readAll(store, load.queues), confirmed));
  let unsought = confirmed.slice(-100);
  const waiting: (Placed & { readonly logEnd: number })[] = [];
  store.observe({
    onWatermark() {
      while ((waiting[0]?.logEnd ?? Infinity) <= store.confirmOffset) {
        const message = waiting.shift();
        if (message !== undefined) confirmed.push(message);
      }
    },
    onLost(from) {
      while ((waiting.at(-1)?.logEnd ?? 0) > from) waiting.pop();
    },
  });
  const [input, output] = [new Append(), new Appended()];
  for (;;) {
    if (store.missingFromIndex === 0) {
      ledger.broken.push(...unsought.flatMap((message) => lostKey(store, load.queues, message)));
      unsought = [];
    }
    const count = runtime.random.below(load.appendsMax + 1);
    for (let index = 0; index < count; index++) {
      const queueId = runtime.random.below(2 * load.queues);
      const bodies = makeBodies(load, queueId, ledger, runtime);
      fill(input, store, { ...placeOf(queueId, load.queues), bodies }, runtime);
      store.append(input, output);
      if (output.status !== 'stored') continue;
      const { queueOffset, logEnd } = output;
      for (const [place, body] of bodies.entries()) {
        waiting.push({ queueId, queueOffset: queueOffset + place, logEnd, body });
      }
    }
    store.commit();
    await sleep(runtime.clock, runtime.random.below(80));
  }
}

/** Queues are numbered consecutively: first those of one topic, then those of the other. */
function placeOf(queueId: number, queues: number): { topic: string; queueId: number } {
  return queueId < queues
    ? { topic: TOPIC, queueId }
    : { topic: BATCH_TOPIC, queueId: queueId - queues };
}

function makeBodies(
  { queues, bodyBytesMax }: Load,
  queueId: number,
  ledger: Ledger,
  { random }: Runtime,
): string[] {
  const count = queueId < queues ? 1 : 1 + random.below(BATCH_MESSAGES_MAX);
  return Array.from({ length: count }, () => {
    const bytes = 1 + random.below(Math.ceil(bodyBytesMax / count));
    return `message ${ledger.appends++} `.padEnd(bytes, '.');
  });
}

interface Content {
  readonly topic: string;
  readonly queueId: number;
  readonly bodies: readonly string[];
}

function fill(
  input: Append,
  store: MessageStore,
  { topic, queueId, bodies }: Content,
  { clock }: Runtime,
): void {
  input.topic = store.topic(topic);
  input.queueId = queueId;
  input.bornTimestamp = clock.wallMs();
  const isBatch = bodies.length > 1;
  const items = bodies.map((body) => ({
    flag: 0,
    body: Buffer.from(body),
    properties: Buffer.alloc(0),
  }));
  input.messages = isBatch ? bodies.length : 0;
  input.sysFlag = isBatch ? WHOLE_BATCH : 0;
  input.body = isBatch ? encodeBatch(items) : Buffer.from(bodies.join());
  input.bodyEnd = input.body.length;
  input.properties = Buffer.from(`KEYS\u0001${bodies.map(keyOf).join(' ')}\u0002`);
  input.propertiesEnd = input.properties.length;
}

/** "message 17 …" is found under "message-17". */
function keyOf(body: string): string {
  return body.split(' ').slice(0, 2).join('-');
}

function readAll(store: MessageStore, queues: number): Placed[] {
  const stored: Placed[] = [];
  const [query, read] = [new QueueQuery(), new QueueRead()];
  for (let queueId = 0; queueId < 2 * queues; queueId++) {
    const place = placeOf(queueId, queues);
    query.queue = store.topic(place.topic).queue(place.queueId);
    query.offset = 0;
    for (;;) {
      store.read(query, read);
      if (read.status !== 'FOUND') break;
      const lent = store.lend(read);
      assert(lent !== undefined, 'what the queue says to be in the log');
      const records = [...decodeRecords(Buffer.concat(lent.buffers))];
      for (const { queueOffset, body } of records.flatMap(messagesIn)) {
        stored.push({ queueId, queueOffset, body: body.toString() });
      }
      lent.giveBack();
      query.offset = read.nextOffset;
    }
  }
  return stored;
}

/** The offsets of a queue follow each other from 0 on, and each confirmed message is at its place. */
function findLost(stored: readonly Placed[], confirmed: readonly Placed[]): string[] {
  const queues = Map.groupBy(stored, ({ queueId }) => queueId);
  const isInPlace = ({ body, queueId, queueOffset }: Placed): boolean =>
    queues.get(queueId)?.[queueOffset]?.body === body;
  return [...stored, ...confirmed]
    .filter((message) => !isInPlace(message))
    .map(({ body, queueId, queueOffset }) => `${keyOf(body)} is not at ${queueId}@${queueOffset}`);
}

/** Every message in the log must be found in the index. */
function lostKey(store: MessageStore, queues: number, { body, queueId }: Placed): string[] {
  const key = keyOf(body);
  const offsets = store.keys.find({
    topic: placeOf(queueId, queues).topic,
    key,
    hitsMax: 64,
    beginMs: 0,
    endMs: Number.MAX_SAFE_INTEGER,
  });
  const isFound = offsets.some((offset) => {
    const record = store.findRecord(offset);
    const messages = record === undefined ? [] : messagesIn(decodeRecord(record));
    return messages.some((message) => message.body.toString() === body);
  });
  return isFound ? [] : [`${key} is not found by its key, at ${offsets.join()}`];
}
