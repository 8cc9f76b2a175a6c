/**
 * Messages with a delivery time on a machine that fails: each that was acknowledged must be
 * delivered in the end, maybe more than once, and none before its time. A recalled message must not
 * be delivered.
 */
import { brokerRequests } from '../../protocol/mod.ts';
import { RemotingClient } from '../../remoting/mod.ts';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import type { Placed } from '../checks/lost-messages.ts';
import { readAll } from '../clients/clients.ts';
import { brokerProgram, SMALL_FILES } from '../clusters/servers.ts';
import { isExpected } from '../faults/expected-exits.ts';
import { injectFaults } from '../faults/fault-injector.ts';
import type { Trouble } from '../faults/faults.ts';
import { Simulation } from '../simulation.ts';

const BROKER = 'broker:10911';
const DELAY_MS_MAX = 5000;
const SENDERS = 3;

export interface TimerOutcome {
  readonly acknowledged: number;
  readonly recalled: number;
  /** Acknowledged and never delivered. */
  readonly lost: readonly string[];
  readonly early: readonly string[];
  /** Delivered although it was recalled. */
  readonly unwanted: readonly string[];
  readonly duplicates: number;
  readonly lines: readonly string[];
}

export async function timersAndCrash(
  seed: number,
  flush: 'SYNC_FLUSH' | 'ASYNC_FLUSH',
  kind: Trouble,
): Promise<TimerOutcome> {
  const simulation = new Simulation(seed, { eventsATurn: 64 });
  const broker = simulation.host('broker', { mayDieOf: isExpected });
  const settings = [
    `flushDiskType=${flush}`,
    ...SMALL_FILES,
    'mappedFileSizeTimerLog=4096',
    'timerFlushIntervalMs=300',
    'recallMessageEnable=true',
    'cleanFileForciblyEnable=false',
  ];
  broker.start(brokerProgram(broker, settings));
  const producer = simulation.host('producer');
  const ledger = new Ledger();
  producer.start((runtime) => ledger.produce(runtime));
  await injectFaults({
    simulation,
    host: broker,
    peers: ['producer'],
    always: [kind],
    sometimes: ['full disk', 'reset', 'pause'],
    durationMs: 8000,
  });
  producer.kill();
  if (!broker.isRunning) broker.restart();
  await simulation.run(DELAY_MS_MAX + 3000);
  const reader = simulation.host('reader').boot();
  const stored = await simulation.settle(readAll(reader, BROKER, 0));
  return { ...ledger.compare(stored), lines: simulation.history.lines };
}

class Ledger {
  #count = 0;
  readonly #acknowledged = new Set<string>();
  /** Messages whose recall was requested. Without an answer, they may or may not be delivered. */
  readonly #asked = new Set<string>();
  readonly #recalled = new Set<string>();

  produce(runtime: Runtime): void {
    const client = new RemotingClient(runtime, { callTimeoutMs: 1000, connectTimeoutMs: 200 });
    for (let sender = 0; sender < SENDERS; sender++) void this.#send(runtime, client);
  }

  compare(stored: readonly Placed[]): Omit<TimerOutcome, 'lines'> {
    const seen = new Set(stored.map(({ body }) => body));
    return {
      acknowledged: this.#acknowledged.size,
      recalled: this.#recalled.size,
      lost: [...this.#acknowledged].filter((body) => !seen.has(body) && !this.#asked.has(body)),
      // A message carries its due time as its creation time.
      early: stored.filter(({ ageMs = 0 }) => ageMs < 0).map(({ body }) => body),
      unwanted: [...this.#recalled].filter((body) => seen.has(body)),
      duplicates: stored.length - seen.size,
    };
  }

  async #send({ clock, random }: Runtime, client: RemotingClient): Promise<never> {
    for (;;) {
      const body = `timer ${this.#count++}`;
      const dueMs = clock.wallMs() + 1 + random.below(DELAY_MS_MAX);
      try {
        const handle = await sendTimed(client, body, dueMs);
        this.#acknowledged.add(body);
        await sleep(clock, random.below(60));
        if (random.below(5) === 0 && handle !== undefined) {
          this.#asked.add(body);
          const header = { topic: 'orders', recallHandle: handle };
          await client.request(BROKER, brokerRequests.RECALL_MESSAGE, { header });
          this.#recalled.add(body);
        }
      } catch {
        // The send failed: the message may or may not be stored.
        await sleep(clock, 5 + random.below(20));
      }
    }
  }
}

async function sendTimed(
  client: RemotingClient,
  body: string,
  dueMs: number,
): Promise<string | undefined> {
  const header = {
    producerGroup: 'senders',
    topic: 'orders',
    defaultTopic: 'TBW102',
    defaultTopicQueueNums: 8,
    queueId: 0,
    sysFlag: 0,
    bornTimestamp: dueMs,
    flag: 0,
    properties: `TIMER_DELIVER_MS\u0001${dueMs}\u0002`,
    reconsumeTimes: 0,
    unitMode: false,
    maxReconsumeTimes: 0,
    batch: false,
  };
  const request = { header, body: Buffer.from(body) };
  const reply = await client.request(BROKER, brokerRequests.SEND_MESSAGE_V2, request);
  return reply.header.recallHandle;
}
