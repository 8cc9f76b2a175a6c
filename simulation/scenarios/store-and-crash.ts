/**
 * A store without a broker, on a machine with faults. It appends in every turn. At each start,
 * every confirmed message must be found in its queue and by its key. Half of the queues hold
 * batches. In some seeds the index is gone at some starts; keys are then checked once it is
 * rebuilt.
 */
import {
  decodeRecord,
  decodeRecords,
  encodeBatch,
  messagesIn,
  WHOLE_BATCH,
} from '../../protocol/mod.ts';
import { assert, makeDurableFolder, type Runtime, replaceFile, sleep } from '../../runtime/mod.ts';
import {
  Append,
  Appended,
  defaultStoreOptions,
  MessageStore,
  QueueQuery,
  QueueRead,
  type StoreOptions,
} from '../../store/mod.ts';
import { brokenPromises, type Placed } from '../checks/lost-messages.ts';
import { forbidGlobals } from '../core/forbidden-globals.ts';
import { Prng } from '../core/prng.ts';
import { isExpected } from '../faults/expected-exits.ts';
import { injectFaults } from '../faults/fault-injector.ts';
import type { Trouble } from '../faults/faults.ts';
import { Simulation } from '../simulation.ts';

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

export interface StorePlan {
  readonly seed: number;
  readonly flushMode: StoreOptions['flushMode'];
  /** What happens in every seed, and what in some. */
  readonly always: readonly Trouble[];
  readonly sometimes?: readonly Trouble[];
  /** The disk says it has synced and has not. */
  readonly syncsNothing?: boolean;
}

export interface StoreOutcome {
  /** Broken promises, each as a sentence. */
  readonly broken: readonly string[];
  readonly confirmed: number;
  readonly starts: number;
  readonly happened: readonly Trouble[];
  readonly simulatedMs: number;
  readonly fingerprint: string;
  /** The end of the history, for a report. */
  readonly lines: readonly string[];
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

export async function storeAndCrash(plan: StorePlan): Promise<StoreOutcome> {
  using _ = forbidGlobals();
  const swarm = new Prng(plan.seed).stream('swarm');
  const simulation = new Simulation(plan.seed, { eventsATurn: 64 });
  const syncsNothing = plan.syncsNothing === true;
  const host = simulation.host('store', { disk: { syncsNothing }, mayDieOf: isExpected });
  const ledger: Ledger = { confirmed: [], broken: [], starts: 0, appends: 0 };
  const load = {
    queues: swarm.between(1, 4),
    appendsMax: swarm.pick([1, 3, 12]),
    bodyBytesMax: swarm.pick([50, 500, 6_000]),
    losesIndex: new Prng(plan.seed).stream('index').below(3) === 0,
  };
  const options = drawOptions(swarm, plan);
  host.start((runtime) => work(runtime, options, load, ledger));
  const happened = await injectFaults({
    simulation,
    host,
    peers: [],
    always: plan.always,
    sometimes: plan.sometimes ?? [],
    durationMs: DURATION_MS,
  });
  if (plan.always.includes('power cut')) host.crash();
  else host.kill();
  if (!host.isRunning) host.restart();
  await simulation.run(300);
  return {
    broken: ledger.broken,
    confirmed: ledger.confirmed.length,
    starts: ledger.starts,
    happened,
    simulatedMs: simulation.nowMs,
    fingerprint: simulation.history.fingerprint,
    lines: simulation.history.lines,
  };
}

/** Small files, so that logs, queues and indexes roll. */
function drawOptions(prng: Prng, { flushMode }: StorePlan): StoreOptions {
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
  const stored = readAll(store, load.queues);
  const { confirmed } = ledger;
  ledger.broken.push(...brokenPromises({ stored, acknowledged: confirmed, seen: [] }));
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
