/**
 * Inspects single brokers for troubleshooting: their queues, the members of their groups, their
 * rates and their replication. Like `DirectAdmin`, it calls each broker at its address. Messages
 * that it reads do not count as consumed.
 */
import {
  brokerStats,
  type ConsumerRunningInfo,
  consumeQueueAnswer,
  consumerRunningInfo,
  groupList,
  haRuntimeInfo,
} from '../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  Failure,
  PULL_FLAG,
  responseCodes,
  TOOLS_GROUP,
} from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { BodyOptions, MessageQueue, ReceivedMessage } from '../messages/message.ts';
import { inspectMessages } from '../messages/message-decoding.ts';
import { type StartArguments, withRuntime } from '../session/start-arguments.ts';
import { type DirectAdminOptions, DirectCalls } from './direct-calls.ts';
import { GroupInspector } from './group-inspector.ts';
import {
  type MemberState,
  memberState,
  type Rates,
  type Replication,
  replicationOf,
} from './inspector-answers.ts';
import { LiteInspector } from './lite-inspector.ts';
import { MemberQuestions } from './member-questions.ts';
import { nothingFound, uniqueQuery } from './message-search.ts';

const { PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY, PULL_OFFSET_MOVED, SYSTEM_ERROR } = responseCodes;

const BATCH_MESSAGES = 32;
const BODIES_BYTES_MAX = 67_108_864;
/** The broker forwards the request for a member's state, and waits for the member's answer. */
const MEMBER_TIMEOUT_MS = 11_000;

/** A range of queue offsets: `from` is included, `to` is not. */
export interface OffsetRange {
  readonly from: number;
  readonly to: number;
  /** Only its first so many messages. In a compacted queue, not every offset has one. */
  readonly count?: number;
}

export class BrokerInspector implements AsyncDisposable {
  /** Questions about single groups and their clients, over the same connections. */
  readonly groups: GroupInspector;
  readonly lite: LiteInspector;
  readonly #bodies: BodyOptions['bodies'];
  readonly #calls: DirectCalls;
  readonly #questions = new MemberQuestions<MemberState>();

  private constructor(runtime: Runtime, options: DirectAdminOptions & BodyOptions) {
    this.#bodies = options.bodies;
    this.#calls = new DirectCalls(runtime, options);
    this.groups = new GroupInspector(this.#calls);
    this.lite = new LiteInspector(this.#calls);
  }

  static start(options: DirectAdminOptions & BodyOptions): BrokerInspector;
  static start(runtime: Runtime, options: DirectAdminOptions & BodyOptions): BrokerInspector;
  static start(...given: StartArguments<DirectAdminOptions & BodyOptions>): BrokerInspector {
    return new BrokerInspector(...withRuntime(given));
  }

  /**
   * The messages of a queue, in order. Those that have expired are left out. Rejects with a
   * `RemoteRefusal` if the broker cannot load one now.
   */
  async *messages(
    broker: string,
    queue: MessageQueue,
    { from, to, count = to - from }: OffsetRange,
  ): AsyncGenerator<ReceivedMessage, void, void> {
    let [offset, left] = [from, count];
    while (offset < to && left > 0) {
      const { messages, nextOffset } = await this.#pull(broker, queue, {
        offset,
        count: Math.min(BATCH_MESSAGES, to - offset, left),
      });
      for (const message of messages) {
        // A read that begins inside a batch returns the whole batch.
        if (message.queueOffset >= from) left--;
        if (message.queueOffset < to && left >= 0) yield message;
      }
      if (nextOffset <= offset) return;
      offset = nextOffset;
    }
  }

  /** Like `messages`, but returns all at once. Rejects if their bodies would fill the memory. */
  async readMessages(
    broker: string,
    queue: MessageQueue,
    stretch: OffsetRange,
  ): Promise<ReceivedMessage[]> {
    const messages: ReceivedMessage[] = [];
    let bytes = 0;
    for await (const message of this.messages(broker, queue, stretch)) {
      bytes += message.body.length;
      if (bytes > BODIES_BYTES_MAX) throw tooLarge(queue);
      messages.push(message);
    }
    return messages;
  }

  /** The copies of a message with this `messageId` that a topic has on the broker. */
  async findCopies(
    broker: { readonly address: string; readonly brokerName: string },
    topic: string,
    messageId: string,
  ): Promise<ReceivedMessage[]> {
    const header = { ...uniqueQuery, topic, key: messageId };
    const asked = this.#calls.ask(broker.address, brokerRequests.QUERY_MESSAGE, {
      header,
      what: `search "${topic}"`,
    });
    const body = await asked.then((reply) => reply.body, nothingFound);
    const found = inspectMessages(body, broker.brokerName, this.#bodies);
    return found.filter((message) => message.messageId === messageId && message.topic === topic);
  }

  /** The newest messages with this key that a topic has on the broker. */
  async findByKey(
    broker: { readonly address: string; readonly brokerName: string },
    topic: string,
    key: string,
  ): Promise<ReceivedMessage[]> {
    const { _UNIQUE_KEY_QUERY: _unique, ...limits } = uniqueQuery;
    const asked = this.#calls.ask(broker.address, brokerRequests.QUERY_MESSAGE, {
      header: { ...limits, topic, key },
      what: `search "${topic}"`,
    });
    const body = await asked.then((reply) => reply.body, nothingFound);
    const found = inspectMessages(body, broker.brokerName, this.#bodies);
    return found.filter((message) => message.keys.includes(key) && message.topic === topic);
  }

  /** Where the broker's queue says that the message at `offset` is in the log. */
  async findLogOffset(
    broker: string,
    { topic, queueId }: MessageQueue,
    offset: number,
  ): Promise<number | undefined> {
    const { body } = await this.#calls.ask(broker, brokerRequests.QUERY_CONSUME_QUEUE, {
      header: { topic, queueId, index: offset, count: 1 },
      what: `read a queue of "${topic}"`,
    });
    return body.length === 0
      ? undefined
      : consumeQueueAnswer.decode(body).queueData[0]?.physicOffset;
  }

  /** The groups that consume a topic now or have an offset in it. */
  async groupsOf(broker: string, topic: string): Promise<readonly string[]> {
    const { body } = await this.#calls.ask(broker, brokerRequests.QUERY_TOPIC_CONSUME_BY_WHO, {
      header: { topic },
      what: `list the groups of topic "${topic}"`,
    });
    return groupList.decode(body).groupList;
  }

  /**
   * The state that a group member reports about itself. Rejects if it does not answer. Questions to
   * one client wait for each other, unless `isGrpc` says that its proxy answers them.
   */
  memberState(
    broker: string,
    { group, clientId }: { readonly group: string; readonly clientId: string },
    { withStacks, isGrpc = false }: { readonly withStacks: boolean; readonly isGrpc?: boolean },
  ): Promise<MemberState> {
    const call = async (): Promise<MemberState> => {
      const { body } = await this.#calls.ask(broker, brokerRequests.GET_CONSUMER_RUNNING_INFO, {
        header: { consumerGroup: group, clientId, jstackEnable: withStacks },
        what: `ask member ${clientId} of group "${group}" for its state`,
        timeoutMs: MEMBER_TIMEOUT_MS,
      });
      const info: ConsumerRunningInfo = consumerRunningInfo.decode(body);
      return memberState(info);
    };
    return isGrpc ? call() : this.#questions.ask(clientId, `${group} ${withStacks}`, call);
  }

  /** If it grows while `memberState` waits, the client is answering the questions before that one. */
  countMemberAnswers(clientId: string): number {
    return this.#questions.countAnswers(clientId);
  }

  /** The rates of a statistic such as TOPIC_PUT_NUMS; undefined if the broker has not counted it. */
  async findRates(broker: string, statistic: string, key: string): Promise<Rates | undefined> {
    const asked = this.#calls.ask(broker, brokerRequests.VIEW_BROKER_STATS_DATA, {
      header: { statsName: statistic, statsKey: key },
      outcomes: [SYSTEM_ERROR],
      what: `read the statistic ${statistic} of a broker`,
    });
    const { body, code } = await asked;
    if (code === SYSTEM_ERROR) return undefined;
    const { statsMinute, statsHour, statsDay } = brokerStats.decode(body);
    return {
      perSecond: statsMinute.tps,
      lastDay: statsDay.sum || statsHour.sum || statsMinute.sum,
    };
  }

  /**
   * For a master, the progress of its replicas; for a replica, its progress in following its
   * master.
   */
  async replication(broker: string): Promise<Replication> {
    const request = { header: {}, what: 'read the replication of a broker' };
    const { body } = await this.#calls.ask(broker, brokerRequests.GET_BROKER_HA_STATUS, request);
    return replicationOf(haRuntimeInfo.decode(body));
  }

  /**
   * Makes the broker check the transaction of a half message with its producer again, even if the
   * broker had given the transaction up. `id` is the message's `offsetMessageId`.
   */
  async resumeTransactionCheck(broker: string, topic: string, id: string): Promise<void> {
    await this.#calls.ask(broker, brokerRequests.RESUME_CHECK_HALF_MESSAGE, {
      header: { topic, msgId: id },
      what: `ask again how the transaction of message ${id} ended`,
    });
  }

  /** @deprecated Use `resumeTransactionCheck`. */
  askProducerAgain(broker: string, topic: string, id: string): Promise<void> {
    return this.resumeTransactionCheck(broker, topic, id);
  }

  async close(): Promise<void> {
    await this.#calls.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #pull(
    broker: string,
    { topic, brokerName, queueId }: MessageQueue,
    { offset, count }: { readonly offset: number; readonly count: number },
  ): Promise<{ readonly messages: readonly ReceivedMessage[]; readonly nextOffset: number }> {
    const what = `read "${topic}"`;
    const { header, body, code, command } = await this.#calls.ask(
      broker,
      brokerRequests.PULL_MESSAGE,
      {
        header: {
          consumerGroup: TOOLS_GROUP,
          topic,
          queueId,
          queueOffset: offset,
          maxMsgNums: count,
          sysFlag: PULL_FLAG.subscription,
          commitOffset: 0,
          suspendTimeoutMillis: 0,
          subscription: '*',
          subVersion: 0,
          expressionType: 'TAG',
        },
        outcomes: [PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY, PULL_OFFSET_MOVED],
        what,
      },
    );
    // The queue has this message, so "nothing new" is not its end.
    if (code === PULL_NOT_FOUND && header.nextBeginOffset === offset && offset < header.maxOffset) {
      const remark = `${brokerName} cannot load offset ${offset} of queue ${queueId} now; its tiered storage may be failing. Try again later`;
      throw new RemoteRefusal(what, { ...command, code: responseCodes.SYSTEM_BUSY, remark });
    }
    return {
      messages: inspectMessages(body, brokerName, this.#bodies),
      nextOffset: header.nextBeginOffset,
    };
  }
}

function tooLarge({ topic }: MessageQueue): Failure {
  const limit = `${BODIES_BYTES_MAX / 1_048_576} MiB`;
  return new Failure(
    'InvalidParameter',
    `Cannot read so many messages of "${topic}" at once: their bodies have more than ${limit} in one queue`,
  );
}
