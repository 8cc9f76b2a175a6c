/** A client of a broker group that does not know its master: it stays with a broker until that fails. */

import { type Outgoing, RemotingClient } from '../../../network/remoting/mod.ts';
import { brokerRequests, type Command, PULL_FLAG, responseCodes } from '../../../protocol/mod.ts';
import { type Runtime, sleep } from '../../../runtime/mod.ts';

const RETRY_MS = 30;
const PROBES = 'probes';
export const READERS = 'readers';
/** RocketMQ's clients return these answers to a send as a result, and do not retry. */
export const TIMEOUT_CODES: readonly number[] = [
  responseCodes.FLUSH_DISK_TIMEOUT,
  responseCodes.FLUSH_SLAVE_TIMEOUT,
  responseCodes.SLAVE_NOT_AVAILABLE,
];
const GOOD_POP_CODES: readonly number[] = [responseCodes.SUCCESS, responseCodes.POLLING_TIMEOUT];

export const TIMEOUTS = { callTimeoutMs: 700, connectTimeoutMs: 100 };

export type Fields = Readonly<Record<string, string | number | boolean>>;
type Name = keyof typeof brokerRequests;

/** How requests reach the group. */
export interface Path {
  /** Counts its connections, if a new one may lead to another broker. */
  readonly dials?: number;
  call(broker: string, request: Outgoing): Promise<Command>;
  notify(broker: string, request: Outgoing): Promise<void>;
}

export class GroupClient {
  readonly runtime: Runtime;
  path: Path;
  readonly #brokers: () => readonly string[];
  #index = 0;
  /** Requests without an answer. They may still take effect at any time. */
  unanswered = 0;
  /** The answer to the last attempt, if that was a refusal. */
  refusal: Command | undefined;
  /** Its pauses are this many times as long as usual. */
  slowness = 1;
  /** Each pause also waits for this. */
  nextTurn: () => Promise<void> | undefined = () => undefined;
  /** Whether a send with one of `TIMEOUT_CODES` counts as acknowledged. */
  trustsTimeouts: () => boolean = () => false;
  /** A model calls it before it accepts an answer that is right only after a loss of the log's end. */
  onLossReported: (report: string) => void = () => undefined;
  /** Gets the requests of brokers. */
  onRequest: (command: Command) => void = () => undefined;
  /** The pull of a running consumer, which need not go to the master. */
  pullNext = (topic: string, offset: number): Promise<Command | undefined> =>
    this.pull(topic, offset);

  constructor(runtime: Runtime, brokers: () => readonly string[]) {
    this.runtime = runtime;
    this.#brokers = brokers;
    this.path = new RemotingClient(runtime, {
      ...TIMEOUTS,
      onRequest: (command) => this.onRequest(command),
    });
  }

  /** A random pause between two actions; usually of up to `mostMs`. */
  async pause(mostMs: number): Promise<void> {
    const { clock, random } = this.runtime;
    await sleep(clock, random.below(mostMs * this.slowness));
    await this.nextTurn();
  }

  /** One request to the present broker. Rejects with a `NetworkError`. */
  call(request: Outgoing): Promise<Command> {
    return this.path.call(this.broker, request);
  }

  /** The same for POP clients. After a failure the next request goes to another broker. */
  readonly callMaster = async (request: Outgoing): Promise<Command> => {
    try {
      const answer = await this.call(request);
      if (!GOOD_POP_CODES.includes(answer.code)) await this.changeBroker();
      return answer;
    } catch (error) {
      await this.changeBroker();
      throw error;
    }
  };

  /** A oneway request to the present broker. */
  notify(request: Outgoing): void {
    this.path.notify(this.broker, request).catch(() => undefined);
  }

  /** One request to the present broker; undefined without an answer. */
  async ask(name: Name, given: Fields, body: string | Buffer = ''): Promise<Command | undefined> {
    const answer = await this.call(requestOf(name, given, body)).catch(() => undefined);
    if (answer === undefined) this.unanswered++;
    return answer;
  }

  /** One attempt. After a failure the next one goes to another broker. */
  async attempt(
    name: Name,
    fields: Fields,
    body: string | Buffer = '',
  ): Promise<Command | undefined> {
    const answer = await this.ask(name, fields, body);
    this.refusal = answer?.code === responseCodes.SUCCESS ? undefined : answer;
    if (answer?.code === responseCodes.SUCCESS) return answer;
    // A probe must prove that the broker is the master.
    const isTrusted =
      name === 'SEND_MESSAGE' && fields['topic'] !== PROBES && this.trustsTimeouts();
    if (isTrusted && TIMEOUT_CODES.includes(answer?.code ?? 0)) return answer;
    await this.changeBroker();
    return undefined;
  }

  async changeBroker(): Promise<void> {
    this.#index++;
    await sleep(this.runtime.clock, RETRY_MS * this.slowness);
    await this.nextTurn();
  }

  /** Resolves with the queue offset if the message is acknowledged. */
  async send(topic: string, body: string, properties = ''): Promise<number | undefined> {
    const answer = await this.attemptSend(topic, body, { properties });
    return answer && Number(answer.fields['queueOffset']);
  }

  attemptSend(topic: string, body: string | Buffer, fields: Fields): Promise<Command | undefined> {
    const place = { topic, defaultTopic: 'TBW102', defaultTopicQueueNums: 1, queueId: 0 };
    const usual = { producerGroup: 'senders', sysFlag: 0, flag: 0, bornTimestamp: 0 };
    return this.attempt('SEND_MESSAGE', { ...place, ...usual, ...fields }, body);
  }

  /**
   * Reads from a broker that acknowledges a message before and after `read`, so it is the master and
   * has all that was acknowledged. `read` returns undefined if it got no answer.
   */
  async readFromMaster<T>(read: () => Promise<T | undefined>): Promise<T> {
    for (;;) {
      const { dials } = this.path;
      if ((await this.send(PROBES, 'before')) === undefined) continue;
      const result = await read();
      if (result === undefined || (await this.send(PROBES, 'after')) === undefined) continue;
      if (this.path.dials === dials) return result;
    }
  }

  /** Sends a change to the master until it is acknowledged. */
  async change(name: Name, fields: Fields, body = ''): Promise<Command> {
    for (;;) {
      if ((await this.send(PROBES, 'before')) === undefined) continue;
      const answer = await this.attempt(name, fields, body);
      if (answer !== undefined) return answer;
    }
  }

  pull(
    topic: string,
    queueOffset: number,
    consumerGroup = READERS,
    queueId = 0,
  ): Promise<Command | undefined> {
    return this.ask('PULL_MESSAGE', { ...pullOf(topic, queueOffset, consumerGroup), queueId });
  }

  /** Asks what RocketMQ's client asks before a seek. Resolves with whether the broker has answered. */
  async seek(topic: string): Promise<boolean> {
    return (await this.ask('GET_MIN_OFFSET', { topic, queueId: 0 })) !== undefined;
  }

  async createTopic(topic: string, attributes = '', queues = 1): Promise<void> {
    await this.change('UPDATE_AND_CREATE_TOPIC', topicOf(topic, attributes, queues));
  }

  async createGroup(groupName: string, settings: object = {}): Promise<void> {
    await this.change(
      'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP',
      {},
      JSON.stringify({ groupName, ...settings }),
    );
  }

  get broker(): string {
    const brokers = this.#brokers();
    return brokers[this.#index % brokers.length] ?? '';
  }
}

export function requestOf(name: Name, given: Fields, body: string | Buffer = ''): Outgoing {
  const fields = Object.fromEntries(Object.entries(given).map(([key, it]) => [key, String(it)]));
  return { code: brokerRequests[name].code, fields, body: Buffer.from(body) };
}

/** The header of a request that creates or changes a topic. */
export function topicOf(topic: string, attributes = '', queues = 1) {
  const numbers = { readQueueNums: queues, writeQueueNums: queues, perm: 6 };
  const rest = { defaultTopic: 'TBW102', topicFilterType: 'SINGLE_TAG', order: false };
  return { topic, attributes, ...numbers, ...rest };
}

/** The header of a pull from the first queue that has its subscription, and does not wait. */
export function pullOf(topic: string, queueOffset: number, consumerGroup = READERS) {
  const place = { consumerGroup, topic, queueId: 0, queueOffset };
  const filter = { sysFlag: PULL_FLAG.subscription, subscription: '*', subVersion: 0 };
  return { ...place, ...filter, maxMsgNums: 32, commitOffset: 0, suspendTimeoutMillis: 0 };
}

/** The body of a push consumer's heartbeat. It wants all messages of its topics. */
export function pushHeartbeatOf(
  clientID: string,
  groupName: string,
  topics: readonly string[] = [],
  messageModel = 'CLUSTERING',
): string {
  const subscriptionDataSet = topics.map((topic) => ({ topic, subString: '*' }));
  const member = { groupName, subscriptionDataSet, consumeType: 'CONSUME_PASSIVELY', messageModel };
  return JSON.stringify({ clientID, consumerDataSet: [member] });
}
