/** One kind of consumer on a topic and group of its own, with any broker. See `consumer-rules.ts`. */
import {
  Admin,
  type BaseConsumer,
  type ClientOptions,
  Consumer,
  type ConsumerStartOptions,
  DirectAdmin,
  LiteConsumer,
  PopConsumer,
  type PopConsumerOptions,
  Producer,
  Reader,
  type ReceivedMessage,
  type Runtime,
} from '../../../client/mod.ts';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import {
  brokerRequests,
  deadLetterTopic,
  formatProperty,
  PROPERTY,
} from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import { sendHeader } from '../broker-world.ts';

export interface Stage {
  readonly runtime: Runtime;
  readonly common: ClientOptions;
  /** Of the only broker. */
  readonly address: string;
  readonly isGantry: boolean;
  /** A time in which everything happens that waits for no timer. */
  readonly soonMs: number;
  readonly invisibleMs: number;
  readonly pauseMs: number;
}

type Options = ConsumerStartOptions &
  Omit<PopConsumerOptions, 'startFrom'> & { startFrom: 'first' };
type Client = BaseConsumer | Reader;

export interface Kind {
  /** How members of a group divide the messages. With `none`, there is no group. */
  readonly sharing: 'queues' | 'pops' | 'all' | 'none';
  readonly isOrdered: boolean;
  readonly isLite?: boolean;
  start(runtime: Runtime, options: Options, own: Own): Promise<Client>;
}

interface Own {
  readonly topic: string;
  readonly offsets: Map<string, number>;
}

const LITE_TOPIC = 'lite';

export const kinds: Readonly<Record<string, Kind>> = {
  shared: { sharing: 'queues', isOrdered: false, start: (on, it) => Consumer.start(on, it) },
  ordered: {
    sharing: 'queues',
    isOrdered: true,
    start: (on, it) => Consumer.start(on, { ...it, ordered: true }),
  },
  broadcasting: {
    sharing: 'all',
    isOrdered: false,
    start: (on, it, { offsets }) => Consumer.start(on, { ...it, assignment: 'all', offsets }),
  },
  pop: { sharing: 'pops', isOrdered: false, start: (on, it) => PopConsumer.start(on, it) },
  orderedPop: {
    sharing: 'pops',
    isOrdered: true,
    start: (on, it) => PopConsumer.start(on, { ...it, ordered: true }),
  },
  lite: {
    sharing: 'pops',
    isOrdered: true,
    isLite: true,
    start: (on, it, { topic }) =>
      LiteConsumer.start(on, { ...it, topic, liteTopics: [LITE_TOPIC] }),
  },
  reader: {
    sharing: 'none',
    isOrdered: true,
    start: (on, it, { topic }) =>
      Reader.start(on, { ...it, topic, onMessage: it.onMessage as never }),
  },
};

/** In a loop, the signal is aborted by `Scene.close`. */
export type Handler = (text: string, signal: AbortSignal) => void | Promise<void>;

export const LOOPS = 3;
const TEXT_LENGTH_MAX = 20;
const LIMITS = { connectTimeoutMs: 20_000, callTimeoutMs: 20_000, connectionsMax: 1 };
const quiet = { info() {}, warn() {}, error() {}, with: () => quiet };

export class Scene implements AsyncDisposable {
  readonly stage: Stage;
  readonly kind: Kind;
  readonly isLoop: boolean;
  /** Also the name of the group. */
  readonly topic: string;
  /** Each message that any member has passed to the application. A long body is shown by its length. */
  readonly begun: { readonly text: string; readonly retries: number }[] = [];
  readonly done: string[] = [];
  readonly errors: string[] = [];
  readonly #runtime: Runtime;
  readonly #admin: Admin;
  readonly #direct: DirectAdmin;
  readonly #producer: Producer;
  readonly #offsets = new Map<string, number>();
  readonly #clients = new Map<Client, AbortController>();

  constructor(stage: Stage, kind: Kind, isLoop: boolean, topic: string) {
    this.stage = stage;
    this.kind = kind;
    this.isLoop = isLoop;
    this.topic = topic;
    this.#runtime = { ...stage.runtime, log: quiet };
    this.#admin = Admin.start(this.#runtime, stage.common);
    this.#direct = DirectAdmin.start(this.#runtime, LIMITS);
    this.#producer = Producer.start(this.#runtime, { ...stage.common, sendTimeoutMs: 20_000 });
  }

  async prepare(): Promise<void> {
    const { topic } = this;
    await this.createTopic(topic);
    const attributes = this.kind.isLite ? { 'lite.bind.topic': topic } : {};
    await this.#admin.putGroup({ group: topic, attributes });
  }

  async createTopic(topic: string): Promise<void> {
    const attributes = this.kind.isLite ? { 'message.type': 'LITE' } : {};
    const broker = this.stage.address;
    await this.#admin.putTopic({ topic, broker, readQueues: 1, writeQueues: 1, attributes });
    await this.until('the route', async () => (await this.#admin.findRoute(topic)) !== undefined);
  }

  /** Sends a random number of messages, and resolves with their bodies. */
  async sendSome(prefix: string, topic = this.topic): Promise<string[]> {
    const texts = Array.from({ length: 5 + this.below(40) }, (_, index) => `${prefix}${index}`);
    for (const text of texts) await this.send(text, topic);
    return texts;
  }

  async send(body: string, topic = this.topic): Promise<void> {
    await this.#producer.send({
      topic,
      body,
      liteTopic: this.kind.isLite ? LITE_TOPIC : undefined,
    });
  }

  async sendCompressed(body: Buffer, sysFlag: number): Promise<void> {
    await using client = new RemotingClient(this.#runtime, { callTimeoutMs: 20_000 });
    const properties = this.kind.isLite ? formatProperty(PROPERTY.LITE_TOPIC, LITE_TOPIC) : '';
    const header = sendHeader({ topic: this.topic, sysFlag, properties });
    await client.request(this.stage.address, brokerRequests.SEND_MESSAGE, { header, body });
  }

  /** Moves the group to an offset in its queue. */
  async reset(offset: number): Promise<void> {
    await using client = new RemotingClient(this.#runtime, { callTimeoutMs: 20_000 });
    const { topic } = this;
    const name = this.kind.isLite ? `%LMQ%$${topic}$${LITE_TOPIC}` : topic;
    const header = { group: topic, topic: name, queueId: 0, offset, timestamp: 0, isForce: true };
    const row = brokerRequests.INVOKE_BROKER_TO_RESET_OFFSET;
    await client.request(this.stage.address, row, { header });
  }

  async start(handler: Handler = () => undefined, more: Partial<Options> = {}): Promise<Client> {
    const { topic } = this;
    const closing = new AbortController();
    const onMessage = (message: ReceivedMessage, signal = closing.signal) => {
      const text = textOf(message);
      this.begun.push({ text, retries: message.reconsumeTimes });
      const finish = () => void this.done.push(text);
      const result = handler(text, signal);
      return result === undefined ? finish() : result.then(finish);
    };
    const options: Options = {
      ...this.stage.common,
      group: topic,
      subscriptions: { [topic]: '*' },
      startFrom: 'first',
      invisibleMs: this.stage.invisibleMs,
      retriesMax: 0,
      onError: ({ message }) => void this.errors.push(message),
      ...(!this.isLoop && { onMessage }),
      ...more,
    };
    const client = await this.kind.start(this.#runtime, options, { topic, offsets: this.#offsets });
    this.#clients.set(client, closing);
    const loops = client instanceof Reader ? 1 : LOOPS;
    for (let left = this.isLoop ? loops : 0; left > 0; left--) {
      void loop(client, onMessage, closing.signal);
    }
    return client;
  }

  close(client: Client): Promise<void> {
    const closing = client.close();
    this.#clients.get(client)?.abort();
    return closing;
  }

  async deadLetters(): Promise<ReceivedMessage[]> {
    const { address } = this.stage;
    const [queue] =
      (await this.#direct.findTopicStatus(address, deadLetterTopic(this.topic))) ?? [];
    if (queue === undefined || queue.offsetMax === 0) return [];
    return this.#direct.readMessages(address, queue, { from: 0, to: queue.offsetMax });
  }

  below(limit: number): number {
    return this.#runtime.random.below(limit);
  }

  sleep(durationMs: number, signal?: AbortSignal): Promise<void> {
    return sleep(this.#runtime.clock, durationMs, signal);
  }

  /** Throws unless `holds` becomes true soon, or up to `extraMs` later. */
  async until(what: string, holds: () => boolean | Promise<boolean>, extraMs = 0): Promise<void> {
    const { clock } = this.#runtime;
    const untilMs = clock.monotonicMs() + this.stage.soonMs + extraMs;
    while (!(await holds())) {
      if (clock.monotonicMs() > untilMs) {
        throw new Error(
          `Waited in vain for ${what}; done: ${this.done.join(' ')}; ${this.errors.at(-1)}`,
        );
      }
      await this.sleep(100);
    }
  }

  untilDone(texts: readonly string[], extraMs = 0): Promise<void> {
    const holds = () => texts.every((text) => this.done.includes(text));
    return this.until(`${texts.length} messages`, holds, extraMs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(Array.from(this.#clients.keys(), (client) => this.close(client)));
    await Promise.all([this.#producer.close(), this.#admin.close(), this.#direct.close()]);
  }
}

function textOf({ body }: ReceivedMessage): string {
  return body.length > TEXT_LENGTH_MAX ? `${body.length} bytes` : body.toString();
}

/** Leaves the loop if the handler gives up, and asks for a retry if it fails. */
async function loop(
  client: Client,
  onMessage: (message: ReceivedMessage) => void | Promise<void>,
  closing: AbortSignal,
): Promise<void> {
  for await (const message of client) {
    try {
      await onMessage(message);
    } catch (error) {
      if (closing.aborted) return;
      if (!(client instanceof Reader)) client.retry(message, error);
    }
  }
}
