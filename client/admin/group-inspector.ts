/** Questions to one broker about one group and its clients. None of them creates a group. */
import {
  type ConsumeResult,
  consumeResult,
  consumeStats,
  consumeTimeSpans,
  type PopGroupState,
  popGroupState,
  producerTable,
  type SubscriptionGroupConfig,
  subscriptionGroupTable,
} from '../../protocol/bodies/mod.ts';
import { brokerRequests, PERMISSION, responseCodes } from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import { type ConsumerProgress, queueProgress } from './admin-answers.ts';
import type { Calls } from './direct-calls.ts';
import type { GroupMember } from './group-answers.ts';
import { readPages } from './pages.ts';

const { CONSUMER_NOT_ONLINE, TOPIC_NOT_EXIST } = responseCodes;

/** About 4 MiB. */
const GROUPS_PER_PAGE = 10_000;
/** The broker waits ten seconds for the member. */
const CONSUME_TIMEOUT_MS = 11_000;

/** What a broker stores about a group. */
export interface GroupEntry {
  /** Undefined if the broker does not have the group. */
  readonly config: SubscriptionGroupConfig | undefined;
  /** The topics that the group may not read. */
  readonly forbiddenTopics: readonly string[];
}

export interface QueueTimes {
  readonly queueId: number;
  /** Store time of the first message; negative if there is none. */
  readonly firstTimestamp: number;
  /** Age of the message at the group's offset, by the broker's clock; wrong if it has expired. */
  readonly lagMs: number;
}

export interface ConnectedProducer extends GroupMember {
  readonly group: string;
  /** Its last heartbeat. */
  readonly lastSeenTimestamp: number;
}

export interface DirectConsumption {
  readonly result: ConsumeResult['consumeResult'];
  readonly remark: string | undefined;
  readonly spentMs: number;
}

export class GroupInspector {
  readonly #calls: Calls;

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** A broker that cannot answer for one group, such as a Java broker, sends all its groups. */
  async entry(broker: string, group: string): Promise<GroupEntry> {
    const what = `read the settings of group "${group}"`;
    const { FIND_SUBSCRIPTIONGROUP, GET_ALL_SUBSCRIPTIONGROUP_CONFIG } = brokerRequests;
    const one = await this.#calls
      .ask(broker, FIND_SUBSCRIPTIONGROUP, { header: { group }, what })
      .catch(ignoreRefusal);
    let forbidden: ReadonlyMap<string, number> = new Map();
    const configs = await readPages(GROUPS_PER_PAGE, async ({ first, count, dataVersion }) => {
      const header = { groupSeq: first, maxGroupNum: count, dataVersion };
      const { body, header: answered } =
        one === undefined
          ? await this.#calls.ask(broker, GET_ALL_SUBSCRIPTIONGROUP_CONFIG, { header, what })
          : { body: one.body, header: { totalGroupNum: undefined } };
      const table = subscriptionGroupTable.decode(body);
      forbidden = table.forbiddenTable.get(group) ?? forbidden;
      return { ...table, entries: table.subscriptionGroupTable, total: answered.totalGroupNum };
    });
    const config = configs.get(group);
    return {
      config: config && { ...config, groupName: group },
      forbiddenTopics: [...forbidden].flatMap(([topic, bits]) =>
        (bits & PERMISSION.read) === 0 ? [] : [topic],
      ),
    };
  }

  /** The progress in one topic, or in all topics in which the group has offsets. */
  async progress(broker: string, group: string, topic?: string): Promise<ConsumerProgress> {
    const { body, code } = await this.#calls.ask(broker, brokerRequests.GET_CONSUME_STATS, {
      header: { consumerGroup: group, topic, lo: false },
      outcomes: [CONSUMER_NOT_ONLINE],
      what: `read the progress of group "${group}"`,
    });
    if (code === CONSUMER_NOT_ONLINE) return { tps: 0, queues: [] };
    const stats = consumeStats.decode(body);
    return { tps: stats.consumeTps, queues: queueProgress(stats) };
  }

  /** Empty if the broker does not have the topic. */
  async queueTimes(broker: string, group: string, topic: string): Promise<QueueTimes[]> {
    const { body, code } = await this.#calls.ask(broker, brokerRequests.QUERY_CONSUME_TIME_SPAN, {
      header: { group, topic },
      outcomes: [TOPIC_NOT_EXIST],
      what: `read the times of group "${group}" in "${topic}"`,
    });
    if (code === TOPIC_NOT_EXIST) return [];
    return consumeTimeSpans.decode(body).consumeTimeSpanSet.map((span) => ({
      queueId: span.messageQueue.queueId,
      firstTimestamp: span.minTimeStamp,
      lagMs: span.delayTime,
    }));
  }

  /** What the group has in flight; undefined if the broker does not tell, as a Java broker. */
  async findPopState(broker: string, group: string): Promise<PopGroupState | undefined> {
    const request = { header: { consumerGroup: group }, what: `read the POP state of "${group}"` };
    const asked = this.#calls.ask(broker, brokerRequests.GET_POP_STATE, request);
    const reply = await asked.catch(ignoreRefusal);
    return reply && popGroupState.decode(reply.body);
  }

  /** Where a message is for a POP group; undefined if the group does not pop from its queue. */
  async findPopStage(
    broker: string,
    group: string,
    { topic, queueId, queueOffset }: Pick<ReceivedMessage, 'topic' | 'queueId' | 'queueOffset'>,
  ): Promise<PopGroupState['stage']> {
    const header = { consumerGroup: group, topic, queueId, queueOffset };
    const request = { header, what: `read the POP state of "${group}"` };
    const asked = this.#calls.ask(broker, brokerRequests.GET_POP_STATE, request);
    const reply = await asked.catch(ignoreRefusal);
    return reply && popGroupState.decode(reply.body).stage;
  }

  /** The producers that send heartbeats to the broker, once for each of their groups. */
  async producers(broker: string): Promise<ConnectedProducer[]> {
    const request = { header: {}, what: 'list the producers of a broker' };
    const { body } = await this.#calls.ask(broker, brokerRequests.GET_ALL_PRODUCER_INFO, request);
    return [...producerTable.decode(body).data].flatMap(([group, members]) =>
      members.map(({ clientId, language, lastUpdateTimestamp, remoteIP, version }) => ({
        group,
        clientId,
        // Java brokers write a slash before the address.
        address: remoteIP.slice(remoteIP.indexOf('/') + 1),
        language,
        version,
        lastSeenTimestamp: lastUpdateTimestamp,
      })),
    );
  }

  /** Makes a member consume a message of this broker now. No offset changes. */
  async consumeDirectly(
    broker: string,
    { group, clientId }: { readonly group: string; readonly clientId: string },
    { offsetMessageId, topic }: Pick<ReceivedMessage, 'offsetMessageId' | 'topic'>,
  ): Promise<DirectConsumption> {
    const { body } = await this.#calls.ask(broker, brokerRequests.CONSUME_MESSAGE_DIRECTLY, {
      header: { consumerGroup: group, clientId, msgId: offsetMessageId, topic },
      what: `hand message ${offsetMessageId} to member ${clientId} of group "${group}"`,
      timeoutMs: CONSUME_TIMEOUT_MS,
    });
    const { consumeResult: result, remark, spentTimeMills } = consumeResult.decode(body);
    return { result, remark, spentMs: spentTimeMills };
  }
}

function ignoreRefusal(error: unknown): undefined {
  if (error instanceof RemoteRefusal) return undefined;
  throw error;
}
