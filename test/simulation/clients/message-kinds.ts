/**
 * Clients that send messages of every kind and check the outcome of each. Plain messages are
 * stored. Delayed ones are delivered, and never early. A transaction ends as its producer decided.
 * A message that a consumer sends back is delivered to its group again. A recalled message never
 * arrives, an idempotent one once, and a filter passes only what matches.
 *
 * They run on any `Runtime`: against simulated brokers, and against real processes.
 */

import { RemotingClient } from '../../../network/remoting/mod.ts';
import { heartbeatData } from '../../../protocol/bodies/mod.ts';
import { brokerRequests, type Command, retryTopic } from '../../../protocol/mod.ts';
import { type Runtime, sleep } from '../../../runtime/mod.ts';
import { type Pulled, pull, READERS, readAll, TOPIC } from './clients.ts';
import { BATCH_TOPIC, createSpecialTopics, STATIC_TOPIC } from './special-topics.ts';

const LEVELS_MS = [1000, 3000];
/** Broker settings with short waits, so that a short run reaches all features. */
export const SHORT_WAITS = [
  'messageDelayLevel=1s 3s',
  'transactionTimeOut=500',
  'transactionCheckInterval=700',
  'transactionCheckMax=1000',
  'recallMessageEnable=true',
  'enablePropertyFilter=true',
  'applyGroupRetryPolicy=true',
];
/** Time for all messages to reach their outcome after the last fault. */
export const OUTCOME_MS = 10_000;
const PRODUCERS = 'producers';
const PREPARED = 4;
/** Values of `commitOrRollback`. */
const COMMIT = 8;
const ROLLBACK = 12;
const CHECK = 39;
const HEARTBEAT_MS = 1000;
const QUEUES = 2;
/** How far the clocks of two processes may differ. */
const SKEW_MS = 5;

const kinds = [
  'plain',
  'delayed',
  'timed',
  'committed',
  'rolled back',
  'recalled',
  'idempotent',
  'batch queue',
  'static',
] as const;
export type Kind = (typeof kinds)[number];

const specialTopics: Partial<Record<Kind, string>> = {
  'batch queue': BATCH_TOPIC,
  static: STATIC_TOPIC,
};
const fixedProperties: Partial<Record<Kind, Message['properties']>> = {
  recalled: { TIMER_DELAY_MS: '4000' },
  idempotent: { __IDEMPOTENT: 'true' },
};

interface Message {
  readonly kind: Kind;
  readonly properties: Readonly<Record<string, string>>;
  readonly delayMs: number;
}

export interface KindsOutcome {
  /** How many messages of each kind were acknowledged. */
  readonly acknowledged: Readonly<Record<Kind | 'handed back', number>>;
  /** Messages that must be there and are not. */
  readonly lost: readonly string[];
  /** Delivered although it was rolled back, recalled, filtered out or an idempotent repeat. */
  readonly unwanted: readonly string[];
  readonly early: readonly string[];
  /** How often producers were asked how a transaction ended. */
  readonly asked: number;
  /** Messages that are there more than once. */
  readonly repeated: readonly string[];
}

export interface Load {
  /** Where the clients find the broker. */
  readonly broker: string;
  readonly senders: number;
  /** The longest pause of a sender between two messages. */
  readonly pauseMs: number;
}

export class MessageKinds {
  /** Set it to stop sending. Transaction checks are still answered. */
  isOver = false;
  /** Gets each message and each send-back that is acknowledged, by its name in `lost`. */
  onAcknowledged: (name: string) => void = () => undefined;
  #asked = 0;
  #count = 0;
  #hasTopics = false;
  /** What the consumers' filter should not have passed. */
  readonly #unfiltered: string[] = [];
  /** Acknowledged messages, by their bodies. */
  readonly #acknowledged = new Map<string, Message>();
  /** Bodies of the messages whose senders have not seen a result yet. */
  readonly #underWay = new Set<string>();
  /** Bodies of the messages whose send-back the broker has acknowledged. */
  readonly #returned = new Set<string>();

  start(runtime: Runtime, load: Load): void {
    const client: RemotingClient = new RemotingClient(runtime, {
      callTimeoutMs: 1000,
      connectTimeoutMs: 200,
      onRequest: (command) => this.#answer(client, load.broker, command),
    });
    void this.#heartbeat(runtime, client, load.broker);
    void this.#prepare(runtime, client, load.broker);
    for (let sender = 0; sender < load.senders; sender++) void this.#send(runtime, client, load);
    for (let queueId = 0; queueId < QUEUES; queueId++) {
      void this.#consume(runtime, client, load.broker, queueId);
    }
  }

  /** Reads all messages and compares them with what the broker acknowledged. */
  async compare(runtime: Runtime, broker: string): Promise<KindsOutcome> {
    const queues: Pulled[][] = [];
    for (let queueId = 0; queueId < QUEUES; queueId++) {
      for (const topic of [TOPIC, BATCH_TOPIC, STATIC_TOPIC]) {
        queues.push(await readAll(runtime, broker, queueId, topic));
      }
    }
    const orders = queues.flat();
    const again = await readAll(runtime, broker, 0, retryTopic(READERS));
    const seen = new Set(orders.map(({ body }) => body));
    const seenAgain = new Set(again.map(({ body }) => body));
    const bodies = [...this.#acknowledged.keys()];
    const isWanted = (body: string): boolean =>
      this.#kindOf(body) !== 'rolled back' && this.#kindOf(body) !== 'recalled';
    const repeated = repeatedIn(orders.map(({ body }) => body));
    return {
      acknowledged: this.counts(),
      lost: [
        ...bodies.filter((body) => isWanted(body) && !seen.has(body)),
        ...[...this.#returned].filter((body) => !seenAgain.has(body)).map(handedBack),
      ],
      unwanted: [
        ...bodies.filter((body) => !isWanted(body) && seen.has(body)),
        ...repeated.filter((body) => this.#kindOf(body) === 'idempotent'),
        ...this.#unfiltered,
      ],
      early: orders.flatMap(({ body, ageMs }) => {
        const delayMs = this.#acknowledged.get(body)?.delayMs ?? 0;
        // Messages without a delay get the time at which the broker's turn began.
        const isEarly = delayMs > 0 && ageMs < delayMs - SKEW_MS;
        return isEarly ? [`${body} after ${ageMs} of ${delayMs} ms`] : [];
      }),
      asked: this.#asked,
      repeated,
    };
  }

  /** How many messages of each kind were acknowledged so far. */
  counts(): KindsOutcome['acknowledged'] {
    const count = (kind: Kind): number =>
      [...this.#acknowledged.values()].filter((message) => message.kind === kind).length;
    const counts = Object.fromEntries(kinds.map((kind) => [kind, count(kind)]));
    return { ...(counts as Record<Kind, number>), 'handed back': this.#returned.size };
  }

  #kindOf(body: string): Kind | undefined {
    return this.#acknowledged.get(body)?.kind;
  }

  async #prepare({ clock }: Runtime, client: RemotingClient, broker: string): Promise<void> {
    while (!this.#hasTopics && !this.isOver) {
      try {
        await createSpecialTopics(client, broker, QUEUES);
        this.#hasTopics = true;
      } catch {
        await sleep(clock, 100);
      }
    }
  }

  /** The broker asks only clients that send heartbeats. */
  async #heartbeat({ clock }: Runtime, client: RemotingClient, broker: string): Promise<never> {
    const body = heartbeatData.encode({
      ...heartbeatData.fallback(),
      clientID: `producer of ${broker}`,
      producerDataSet: [{ groupName: PRODUCERS }],
    });
    for (;;) {
      const beat = { code: brokerRequests.HEART_BEAT.code, body };
      await client.call(broker, beat).catch(() => undefined);
      await sleep(clock, HEARTBEAT_MS);
    }
  }

  async #send({ clock, random }: Runtime, client: RemotingClient, load: Load): Promise<void> {
    while (!this.isOver) {
      const message = draw((below) => random.below(below));
      if (message.kind in specialTopics && !this.#hasTopics) continue;
      const body = `${message.kind} ${this.#count++}`;
      this.#underWay.add(body);
      try {
        const place = await sendOne(client, load.broker, {
          ...message,
          body,
          queueId: random.below(QUEUES),
          bornTimestamp: clock.wallMs(),
        });
        this.#acknowledged.set(body, message);
        this.onAcknowledged(body);
        // A third of the producers do not report the end of their transaction.
        if (place !== undefined && random.below(3) > 0) {
          this.#end(client, load.broker, {
            ...place,
            commitOrRollback: decisionOf(message.kind),
            fromTransactionCheck: false,
          });
        }
        await sleep(clock, random.below(load.pauseMs));
      } catch {
        // The send failed: the message may or may not be stored.
        await sleep(clock, 5 + random.below(20 + load.pauseMs));
      }
      this.#underWay.delete(body);
    }
  }

  #answer(client: RemotingClient, broker: string, { code, fields }: Command): void {
    if (code !== CHECK) return;
    this.#asked++;
    // A check can come in one read with the acknowledgement, and is then handled first.
    if (this.#underWay.has(fields['msgId'] ?? '')) return;
    // What was not acknowledged is rolled back.
    const kind = this.#kindOf(fields['msgId'] ?? '') ?? 'rolled back';
    this.#end(client, broker, {
      tranStateTableOffset: Number(fields['tranStateTableOffset']),
      commitLogOffset: Number(fields['commitLogOffset']),
      commitOrRollback: decisionOf(kind),
      fromTransactionCheck: true,
    });
  }

  /** A oneway request, as real clients send it. */
  #end(client: RemotingClient, broker: string, end: End): void {
    const { code, request } = brokerRequests.END_TRANSACTION;
    const fields = request.encode({ producerGroup: PRODUCERS, msgId: '', ...end });
    client.notify(broker, { code, fields }).catch(() => undefined);
  }

  /** Follows a queue through a filter and hands every fifth message back, to get it again soon. */
  async #consume(
    { clock, random }: Runtime,
    client: RemotingClient,
    broker: string,
    queueId: number,
  ): Promise<void> {
    for (let offset = 0; !this.isOver;) {
      try {
        const { messages, next } = await pull(client, broker, {
          queueId,
          offset,
          suspendMs: 500,
          expression: "kind <> 'idempotent'",
        });
        for (const message of messages) {
          if (message.body.startsWith('idempotent')) this.#unfiltered.push(message.body);
          if (random.below(5) === 0) await this.#handBack(client, broker, message);
        }
        offset = next;
      } catch {
        await sleep(clock, 100);
      }
    }
  }

  async #handBack(
    client: RemotingClient,
    broker: string,
    { logOffset, body }: { readonly logOffset: number; readonly body: string },
  ): Promise<void> {
    // With level 0 the group's retry policy decides.
    const header = {
      offset: logOffset,
      group: READERS,
      delayLevel: logOffset % 2,
      originTopic: TOPIC,
    };
    await client.request(broker, brokerRequests.CONSUMER_SEND_MSG_BACK, { header });
    this.#returned.add(body);
    this.onAcknowledged(handedBack(body));
  }
}

function handedBack(body: string): string {
  return `${body}, handed back`;
}

/** The duplicates. */
function repeatedIn(bodies: readonly string[]): string[] {
  const seen = new Set<string>();
  return [...new Set(bodies.filter((body) => seen.has(body) || !seen.add(body)))];
}

function draw(below: (limit: number) => number): Message {
  const kind = kinds[below(kinds.length)] ?? 'plain';
  if (kind === 'delayed') {
    const level = below(LEVELS_MS.length);
    return { kind, properties: { DELAY: String(level + 1) }, delayMs: LEVELS_MS[level] ?? 0 };
  }
  if (kind === 'timed') {
    const delayMs = 1 + below(3000);
    return { kind, properties: { TIMER_DELAY_MS: String(delayMs) }, delayMs };
  }
  const isHalf = kind === 'committed' || kind === 'rolled back';
  return {
    kind,
    properties: isHalf ? { TRAN_MSG: 'true', PGROUP: PRODUCERS } : (fixedProperties[kind] ?? {}),
    delayMs: 0,
  };
}

function decisionOf(kind: Kind): number {
  return kind === 'committed' ? COMMIT : ROLLBACK;
}

interface Place {
  readonly tranStateTableOffset: number;
  readonly commitLogOffset: number;
}

interface End extends Place {
  readonly commitOrRollback: number;
  readonly fromTransactionCheck: boolean;
}

interface Sending extends Message {
  readonly body: string;
  readonly queueId: number;
  readonly bornTimestamp: number;
}

/** Returns where the half message is, if the message begins a transaction. */
async function sendOne(
  client: RemotingClient,
  broker: string,
  { body, kind, queueId, bornTimestamp, properties }: Sending,
): Promise<Place | undefined> {
  const isHalf = properties['TRAN_MSG'] !== undefined;
  const all = Object.entries({ ...properties, kind, UNIQ_KEY: body });
  const header = {
    producerGroup: PRODUCERS,
    topic: specialTopics[kind] ?? TOPIC,
    defaultTopic: 'TBW102',
    defaultTopicQueueNums: 8,
    queueId,
    sysFlag: isHalf ? PREPARED : 0,
    bornTimestamp,
    flag: 0,
    properties: all.map(([name, value]) => `${name}\u0001${value}\u0002`).join(''),
    reconsumeTimes: 0,
    unitMode: false,
    // This field makes a send take the slow path.
    ...(bornTimestamp % 2 === 0 && { maxReconsumeTimes: 0 }),
    batch: false,
  };
  const request = { header, body: Buffer.from(body) };
  const reply = await client.request(broker, brokerRequests.SEND_MESSAGE_V2, request);
  if (kind === 'idempotent') await client.request(broker, brokerRequests.SEND_MESSAGE_V2, request);
  if (kind === 'recalled') {
    const recall = { topic: TOPIC, recallHandle: reply.header.recallHandle ?? '' };
    await client.request(broker, brokerRequests.RECALL_MESSAGE, { header: recall });
  }
  if (!isHalf) return undefined;
  return {
    tranStateTableOffset: reply.header.queueOffset,
    commitLogOffset: Number.parseInt(reply.header.msgId.slice(-16), 16),
  };
}
