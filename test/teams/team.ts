/** A team's application that uses one feature: its topic, its group, its messages and its connection. */

import { RemotingClient } from '../../network/remoting/mod.ts';
import {
  ANSWER_FLAG,
  brokerRequests,
  type Command,
  type Credentials,
  deadLetterTopic,
  decodeRecord,
  isOneway,
  liteQueueOf,
  parseOffsetMessageId,
  popRetryTopic,
  type RequestRow,
  retryTopic,
} from '../../protocol/mod.ts';
import type { ClosedCluster } from '../fakes/closed-cluster.ts';
import type { Decisions } from './places.ts';
import { encodeRemoting, ownRequest, remotingTemplate } from './requests.ts';
import { type Resources, resourcesOf } from './resources.ts';

type Name = keyof typeof brokerRequests;

interface Feature {
  readonly attributes?: Decisions;
  readonly sentBy?: Name;
  readonly properties?: (own: Resources) => Decisions;
  /** The same for gRPC. */
  readonly system?: (own: Resources) => Decisions;
  /** Where its messages are read, if not in the topic. */
  readonly queue?: (own: Resources) => string;
  /** A request that copies the message to that queue, which then stands for the topic. */
  readonly copiedBy?: readonly [Name, Decisions];
}

export const BROKER_SETTINGS = [
  'enableLmq=true',
  'enableMultiDispatch=true',
  'recallMessageEnable=true',
  'messageDelayLevel=1s 100s',
];
export const WAIT_MS = 100_000;

const typed = (type: string) => ({ '+message.type': type });
const timed: Feature = {
  attributes: typed('DELAY'),
  properties: ({ dueMs }) => ({ TIMER_DELIVER_MS: dueMs }),
  system: ({ dueMs }) => ({ deliveryTimestamp: dueMs }),
};

export const FEATURES: Readonly<Record<string, Feature>> = {
  plain: {},
  batch: { attributes: { '+queue.type': 'BatchCQ' }, sentBy: 'SEND_BATCH_MESSAGE' },
  ordered: {
    attributes: typed('FIFO'),
    properties: () => ({ __SHARDINGKEY: 'one' }),
    system: () => ({ messageGroup: 'one' }),
  },
  delayed: { ...timed, properties: () => ({ DELAY: 2 }) },
  timer: { ...timed, properties: () => ({ TIMER_DELAY_MS: WAIT_MS }) },
  recall: timed,
  transactional: {
    attributes: typed('TRANSACTION'),
    properties: () => ({ TRAN_MSG: true }),
    system: () => ({ messageType: 4 }),
  },
  retried: {
    queue: ({ group }) => retryTopic(group),
    copiedBy: ['CONSUMER_SEND_MSG_BACK', { delayLevel: 1 }],
  },
  dead: { queue: ({ group }) => deadLetterTopic(group), copiedBy: ['CONSUMER_SEND_MSG_BACK', {}] },
  pop: {
    queue: ({ group, topic }) => popRetryTopic(group, topic),
    copiedBy: ['POP_MESSAGE', { invisibleTime: 0 }],
  },
  priority: {
    attributes: typed('PRIORITY'),
    properties: () => ({ _SYS_MSG_PRIORITY_: 0 }),
    system: () => ({ priority: 0 }),
  },
  lite: {
    attributes: typed('LITE'),
    properties: ({ liteTopic }) => ({ __LITE_TOPIC: liteTopic }),
    system: ({ liteTopic }) => ({ liteTopic }),
    queue: ({ liteTopic, topic }) => liteQueueOf(topic, liteTopic),
  },
  light: {
    properties: ({ queue }) => ({ INNER_MULTI_DISPATCH: queue }),
    queue: ({ topic }) => `%LMQ%${topic}`,
  },
  compacted: { attributes: { '+cleanup.policy': 'COMPACTION' } },
  static: {},
  reply: { sentBy: 'SEND_REPLY_MESSAGE_V2' },
};

export function addTeam(
  cluster: ClosedCluster,
  team: string,
  ...more: string[]
): Promise<Credentials> {
  const starts = ['Topic:', 'Group:', 'Topic:%DLQ%', 'Topic:%LMQ%'];
  return cluster.addUser(team, ...starts.map((start) => `Allow All ${start}${team}*`), ...more);
}

export class Application {
  readonly name: string;
  readonly feature: Feature;
  readonly user: Credentials;
  readonly own: Resources;
  /** The requests that servers have sent to it. */
  readonly pushed: Command[] = [];
  body: string;
  readonly #cluster: ClosedCluster;
  readonly #client: RemotingClient;

  constructor(cluster: ClosedCluster, user: Credentials, name: string) {
    this.#cluster = cluster;
    this.name = name;
    this.user = user;
    this.feature = FEATURES[name] ?? {};
    this.body = `${user.accessKey}-body`;
    this.own = resourcesOf(user.accessKey, name, cluster.plain.clock.wallMs() + WAIT_MS);
    this.own.queue = this.feature.queue?.(this.own) ?? this.own.topic;
    this.#client = new RemotingClient(cluster.runtimeOf(user), {
      onRequest: (command, connection) => {
        this.pushed.push(command);
        if (isOneway(command)) return;
        connection.send({ ...command, flag: ANSWER_FLAG, code: 0, body: Buffer.from('{}') });
      },
    });
  }

  call(row: RequestRow, request: Decisions, address = this.#cluster.master): Promise<Command> {
    const outgoing = encodeRemoting(
      row,
      request,
      this.body,
      this.feature.properties?.(this.own) ?? {},
    );
    return this.#client.call(address, outgoing, { timeoutMs: 20_000 });
  }

  /** Its own request, with other values for some members of its parts. */
  ask(name: Name, changes: Readonly<Record<string, Decisions>> = {}): Promise<Command> {
    const row = brokerRequests[name];
    const parts = Object.entries(ownRequest(remotingTemplate(name, row), this.own));
    const changed = parts.map(
      ([part, values]) => [part, { ...(values as Decisions), ...changes[part] }] as const,
    );
    return this.call(row, Object.fromEntries(changed));
  }

  async require(...request: Parameters<Application['ask']>): Promise<Command> {
    const answer = await this.ask(...request);
    if (answer.code === 0) return answer;
    throw new Error(`${request[0]} of ${this.own.topic}: ${answer.code} ${answer.remark}`);
  }

  /** Leaves a message in flight, an offset and a lock. */
  async start(): Promise<this> {
    const { feature, name, own } = this;
    await this.require('UPDATE_AND_CREATE_TOPIC', { attributes: feature.attributes ?? {} });
    if (name === 'static') await this.require('UPDATE_AND_CREATE_STATIC_TOPIC');
    const attributes = name === 'lite' ? { 'lite.bind.topic': own.topic } : {};
    await this.require('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', { body: { attributes } });
    await this.require('HEART_BEAT');
    await this.require('LITE_SUBSCRIPTION_CTL');
    await this.#sendFirst();
    const header = { order: name === 'ordered' };
    const { fields } = await this.ask(name === 'lite' ? 'POP_LITE_MESSAGE' : 'POP_MESSAGE', {
      header,
    });
    own.popMs = Number(fields['popTime'] ?? 0);
    own.receipt = `0 ${own.popMs} 600000 ${fields['reviveQid'] ?? 0} 0 group 0 0 ${own.logOffset}`;
    own.transactionId = `${own.queueOffset}:${own.logOffset}:group`;
    own.lastKey = `0@${own.topic}@K@${own.key}@${own.key}@${own.logOffset}`;
    await this.require('LOCK_BATCH_MQ');
    // No request of another team has this name, so it cannot come back as an echo.
    const hidden = `${own.team}-hidden`;
    await this.require('GET_SUBSCRIPTIONGROUP_CONFIG', { header: { group: hidden } });
    await this.require('UPDATE_CONSUMER_OFFSET', { header: { consumerGroup: hidden } });
    return this;
  }

  async #sendFirst(): Promise<void> {
    const { feature, own } = this;
    const properties = { UNIQ_KEY: own.key, TAGS: `${own.team}-hidden` };
    const { fields } = await this.require(feature.sentBy ?? 'SEND_MESSAGE_V2', { properties });
    own.offsetId = fields['msgId'] ?? '';
    own.logOffset = parseOffsetMessageId(own.offsetId).logOffset;
    own.queueOffset = Number(fields['queueOffset']);
    own.recallHandle = fields['recallHandle'] ?? own.recallHandle;
    await this.#cluster.sleep(100);
    if (feature.copiedBy === undefined) return;
    await this.require(feature.copiedBy[0], { header: feature.copiedBy[1] });
    await this.#cluster.sleep(2000);
    own.topic = own.queue;
    own.logOffset = decodeRecord((await this.require('PULL_MESSAGE')).body).logOffset;
    own.offsetId = own.offsetId.slice(0, -16) + own.logOffset.toString(16).padStart(16, '0');
  }
}
