/** Shortcuts that give single brokers messages in every state that an operator may meet. */

import type { OutputForm } from '../../cli/output.ts';
import { Admin, DirectAdmin, Producer, type ReceivedMessage } from '../../client/mod.ts';
import { dispatcher, RemotingClient, RemotingServer } from '../../network/remoting/mod.ts';
import { consumerRunningInfo, kvTable } from '../../protocol/bodies/mod.ts';
import {
  ANSWER_FLAG,
  brokerRequests,
  formatProperties,
  nameServerRequests,
  PROPERTY,
  SYS_FLAG,
} from '../../protocol/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { SimulatedCluster } from '../simulation/clusters/simulated-cluster.ts';
import { BROKER_A, NAME_SERVER, singleBrokers } from '../simulation/clusters/specs.ts';
import { LiteClient, PopClient, type PopFields } from '../simulation/mod.ts';
import { sendHeader } from './broker-world.ts';
import { FakeInvocation } from './invocation.ts';

const DAY_MS = 86_400_000;
const LIMITS = { connectTimeoutMs: 1000, callTimeoutMs: 5000, connectionsMax: 4 };

export class AdminWorld {
  readonly runtime: Runtime;
  readonly nameServer: string;
  /** The address of `broker-a`. */
  readonly broker: string;
  readonly #remoting: RemotingClient;

  constructor(runtime: Runtime, nameServer = NAME_SERVER, broker = BROKER_A) {
    this.runtime = runtime;
    this.nameServer = nameServer;
    this.broker = broker;
    this.#remoting = new RemotingClient(runtime, { callTimeoutMs: 60_000 });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#remoting.close();
  }

  terminal(form: OutputForm = 'table', runtime = this.runtime): FakeInvocation {
    return new FakeInvocation(runtime, this.nameServer, form);
  }

  /** What a command prints as JSON. */
  async json<T>(command: (invocation: FakeInvocation) => Promise<void>): Promise<T> {
    const invocation = this.terminal('json');
    await command(invocation);
    return invocation.json() as T;
  }

  /** Creates a topic with one queue on each broker. */
  async createTopic(topic: string): Promise<void> {
    await using admin = Admin.start(this.runtime, { nameServers: this.nameServer });
    await admin.putTopic({ topic, readQueues: 1, writeQueues: 1 });
  }

  /** Sends messages with these bodies to the first broker. */
  async send(topic: string, bodies: readonly string[]): Promise<void> {
    await using producer = Producer.start(this.runtime, { nameServers: this.nameServer });
    const queue = { topic, brokerName: 'broker-a', queueId: 0 };
    for (const body of bodies) {
      await producer.send(
        { topic, body, keys: body, tags: 'A', properties: { own: body } },
        { queue },
      );
    }
  }

  /** The messages in the first broker's queue of a topic. */
  async stored(topic: string): Promise<ReceivedMessage[]> {
    await using inspector = DirectAdmin.start(this.runtime, LIMITS);
    const queue = { topic, brokerName: 'broker-a', queueId: 0 };
    return await inspector.readMessages(this.broker, queue, { from: 0, to: 1000 });
  }

  /** Changes an option of the first broker, given as `name=value`. */
  async configure(setting: string): Promise<void> {
    const request = { header: {}, body: Buffer.from(`${setting}\n`) };
    await this.#remoting.request(this.broker, brokerRequests.UPDATE_BROKER_CONFIG, request);
  }

  /** Takes a master out of the routes until it registers again. */
  async unregisterMaster(brokerName: string, brokerAddr: string): Promise<void> {
    await this.#remoting.request(this.nameServer, nameServerRequests.UNREGISTER_BROKER, {
      header: { brokerName, brokerAddr, brokerId: 0, clusterName: 'DefaultCluster' },
    });
  }

  /** A POP consumer at the first broker. */
  popClient(usual: PopFields): PopClient {
    return new PopClient((request) => this.#remoting.call(this.broker, request), usual);
  }

  /** A lite consumer of the group `agents` in the topic `sessions`, and its producer. */
  liteClient(address = this.broker): LiteClient {
    return new LiteClient((request) => this.#remoting.call(address, request));
  }

  /** Hands a message of the first broker back, as a consumer that wants it never again. */
  async giveUp(
    group: string,
    { logOffset, topic }: ReceivedMessage,
    error?: string,
  ): Promise<void> {
    await this.#remoting.request(this.broker, brokerRequests.CONSUMER_SEND_MSG_BACK, {
      header: { offset: logOffset, group, delayLevel: -1, originTopic: topic, error },
    });
  }

  /** Writes a dead letter as an ordered consumer of Java does, with the room of a stored message. */
  async writeOwnLetter(group: string, origin: string, own: Record<string, string>): Promise<void> {
    const properties = formatProperties(new Map(Object.entries({ ...own, RETRY_TOPIC: origin })));
    await this.#remoting.request(this.broker, brokerRequests.SEND_MESSAGE, {
      header: sendHeader({ topic: `%RETRY%${group}`, properties, reconsumeTimes: 17 }),
      body: Buffer.from('letter'),
    });
  }

  /** Sends a message that is delivered after so many seconds. Returns what takes it back. */
  async sendLater(topic: string, key: string, seconds: number): Promise<string> {
    const properties = new Map([
      [PROPERTY.TIMER_DELAY_SECONDS, String(seconds)],
      [PROPERTY.UNIQUE_KEY, key],
    ]);
    const sent = await this.#remoting.request(this.broker, brokerRequests.SEND_MESSAGE, {
      header: sendHeader({ topic, properties: formatProperties(properties) }),
      body: Buffer.from('later'),
    });
    return sent.header.recallHandle ?? '';
  }

  async recall(topic: string, recallHandle: string): Promise<void> {
    await this.#remoting.request(this.broker, brokerRequests.RECALL_MESSAGE, {
      header: { topic, recallHandle },
    });
  }

  /** Begins a transaction on the first broker and does not end it. Returns the message's id. */
  async begin(topic: string, key: string): Promise<string> {
    const properties = new Map([
      [PROPERTY.TRANSACTION, 'true'],
      [PROPERTY.PRODUCER_GROUP, 'payers'],
      [PROPERTY.UNIQUE_KEY, key],
    ]);
    const sent = await this.#remoting.request(this.broker, brokerRequests.SEND_MESSAGE, {
      header: sendHeader({
        topic,
        producerGroup: 'payers',
        sysFlag: SYS_FLAG.transactionPrepared,
        bornTimestamp: this.runtime.clock.wallMs(),
        properties: formatProperties(properties),
      }),
      body: Buffer.from('half'),
    });
    return sent.header.msgId;
  }

  /** Commits the transaction of a message that `begin` has sent as the first one. */
  async commit(messageId: string, logOffset: number, queueOffset: number): Promise<void> {
    await this.#remoting.request(this.broker, brokerRequests.END_TRANSACTION, {
      header: {
        producerGroup: 'payers',
        tranStateTableOffset: queueOffset,
        commitLogOffset: logOffset,
        commitOrRollback: 8,
        msgId: messageId,
      },
    });
  }
}

/** Two brokers, unless `brokers` says otherwise. */
export function withAdminWorld(
  seed: number,
  body: (world: AdminWorld, cluster: SimulatedCluster) => Promise<void>,
  brokers = 2,
): Promise<void> {
  const cluster = new SimulatedCluster(singleBrokers(brokers), { seed });
  return cluster.run(() => body(new AdminWorld(cluster.runtime), cluster), DAY_MS);
}

/** A POP member that joins its group and never reads. It leaves when it is disposed. */
export async function joinIdleMember(
  { runtime }: AdminWorld,
  {
    broker,
    group,
    topic,
    consumeType = 'CONSUME_POP',
  }: { broker: string; group: string; topic: string; consumeType?: string },
): Promise<AsyncDisposable> {
  const remoting = new RemotingClient(runtime);
  const subscriptionDataSet = [{ topic, subString: '*' }];
  const member = { groupName: group, consumeType, messageModel: 'CLUSTERING' };
  const heartbeat = { clientID: 'a', consumerDataSet: [{ ...member, subscriptionDataSet }] };
  const request = { header: {}, body: Buffer.from(JSON.stringify(heartbeat)) };
  await remoting.request(broker, brokerRequests.HEART_BEAT, request);
  return remoting;
}

/** One client that is a member of all groups in topic T, and needs `answerMs` for each report. */
export async function joinSlowMember(
  it: AdminWorld,
  groups: readonly string[],
  answerMs: number,
): Promise<AsyncDisposable> {
  const body = consumerRunningInfo.encode(consumerRunningInfo.fallback(), 'strict');
  const client = new RemotingClient(it.runtime, {
    onRequest: (command, connection) =>
      void it.runtime.clock.after(answerMs, () =>
        connection.send({ ...command, flag: ANSWER_FLAG, code: 0, body }),
      ),
  });
  const consumerDataSet = groups.map((groupName) => ({
    groupName,
    consumeType: 'CONSUME_PASSIVELY',
    messageModel: 'CLUSTERING',
    subscriptionDataSet: [{ topic: 'T', subString: '*' }],
  }));
  const heartbeat = Buffer.from(JSON.stringify({ clientID: 'worker', consumerDataSet }));
  await client.request(BROKER_A, brokerRequests.HEART_BEAT, { header: {}, body: heartbeat });
  return client;
}

/** A server at the first broker's address that tells only its figures, each after `answer` resolves. */
export function serveFigures(
  runtime: Runtime,
  answer: () => Promise<void>,
): Promise<AsyncDisposable> {
  const handlers = dispatcher(runtime, brokerRequests, {
    GET_BROKER_RUNTIME_INFO: async () => {
      await answer();
      return { body: kvTable.encode({ table: new Map([['brokerActive', 'true']]) }, 'strict') };
    },
  });
  const address = { host: '127.0.0.1', port: 10_911 };
  return RemotingServer.listen(runtime, { address }, { dispatcher: handlers });
}
