/**
 * Reads whole tables and histories from single servers, for tools that show all of a cluster. Large
 * bodies are decoded in parts, with a pause after each, so that the process stays responsive.
 */
import {
  type ConsumeStats,
  consumerOffsetTable,
  consumeStatsList,
  consumeTimeSpans,
  decodeSummaryPage,
  type ElectionHistory,
  electionHistory,
  type SubscriptionGroupConfig,
  type SummaryPage,
  subscriptionGroupTable,
  type TopicConfig,
  topicConfigTable,
} from '../../protocol/bodies/mod.ts';
import { brokerRequests, controllerRequests, splitList } from '../../protocol/mod.ts';
import { type Clock, endOfTurn, type Runtime } from '../../runtime/mod.ts';
import { type DirectAdminOptions, DirectCalls } from './direct-calls.ts';
import { readPages } from './pages.ts';

const ENTRIES_PER_PAGE = 10_000;
const PART_BYTES = 65_536;

/** The controllers, as one of them sees them. */
export interface ControllerView {
  readonly isLeader: boolean;
  readonly leaderId: string | undefined;
  readonly term: number | undefined;
  /** The id of each controller, by its address. */
  readonly ids: ReadonlyMap<string, string>;
}

export class SurveyClient implements AsyncDisposable {
  readonly #clock: Clock;
  readonly #calls: DirectCalls;

  private constructor(runtime: Runtime, options: DirectAdminOptions) {
    this.#clock = runtime.clock;
    this.#calls = new DirectCalls(runtime, options);
  }

  static start(runtime: Runtime, options: DirectAdminOptions): SurveyClient {
    return new SurveyClient(runtime, options);
  }

  async controllerView(controller: string): Promise<ControllerView> {
    const { CONTROLLER_GET_METADATA_INFO: row } = controllerRequests;
    const request = { header: {}, what: 'read who leads the controllers' };
    const { header } = await this.#calls.ask(controller, row, request);
    const peers = (header.peers ?? '').matchAll(/([^:;]+):([^;]+:\d+)/g);
    return {
      isLeader: header.isLeader === true,
      leaderId: header.controllerLeaderId,
      term: header.term,
      ids: new Map(Array.from(peers, ([, id = '', address = '']) => [address, id])),
    };
  }

  /** Only the leading controller answers, and only one of Gantry. */
  async electionHistory(controller: string): Promise<ElectionHistory['groups']> {
    const { CONTROLLER_GET_ELECTION_HISTORY: row } = controllerRequests;
    const request = { header: {}, what: 'read the history of elections' };
    return electionHistory.decode((await this.#calls.ask(controller, row, request)).body).groups;
  }

  /** All topics and groups of a Gantry broker. One that is created again meanwhile may come twice. */
  async *summary(broker: string): AsyncGenerator<SummaryPage, void, void> {
    let cursor: string | undefined;
    do {
      const { header, body } = await this.#calls.ask(broker, brokerRequests.GET_BROKER_SUMMARY, {
        header: { cursor },
        what: 'read the summary of a broker',
      });
      yield decodeSummaryPage(body);
      cursor = header.cursor;
    } while (cursor !== undefined);
  }

  /** The settings of all topics, by name. */
  topics(broker: string): Promise<Map<string, TopicConfig>> {
    return readPages(ENTRIES_PER_PAGE, async ({ first, count, dataVersion }) => {
      const { body, header } = await this.#calls.ask(broker, brokerRequests.GET_ALL_TOPIC_CONFIG, {
        header: { topicSeq: first, maxTopicNum: count, dataVersion },
        what: 'list the topics of a broker',
      });
      const table = await this.#finish(topicConfigTable.decodeInSlices(body, 'topicConfigTable'));
      return { ...table, entries: table.topicConfigTable, total: header.totalTopicNum };
    });
  }

  /** The settings of all groups, by name. */
  groups(broker: string): Promise<Map<string, SubscriptionGroupConfig>> {
    const { GET_ALL_SUBSCRIPTIONGROUP_CONFIG: row } = brokerRequests;
    return readPages(ENTRIES_PER_PAGE, async ({ first, count, dataVersion }) => {
      const { body, header } = await this.#calls.ask(broker, row, {
        header: { groupSeq: first, maxGroupNum: count, dataVersion },
        what: 'list the groups of a broker',
      });
      const steps = subscriptionGroupTable.decodeInSlices(body, 'subscriptionGroupTable');
      const table = await this.#finish(steps);
      return { ...table, entries: table.subscriptionGroupTable, total: header.totalGroupNum };
    });
  }

  /** The progress of every group, with one item for each topic. Rejects if it exceeds a frame. */
  async *progress(
    broker: string,
  ): AsyncGenerator<readonly [group: string, topics: readonly ConsumeStats[]], void, void> {
    const { body } = await this.#calls.ask(broker, brokerRequests.GET_BROKER_CONSUME_STATS, {
      header: { isOrder: false },
      what: 'read the progress of all groups',
    });
    for (const part of splitList(body, 'consumeStatsList', PART_BYTES)) {
      for (const byGroup of consumeStatsList.decode(part).consumeStatsList) yield* byGroup;
      await endOfTurn(this.#clock);
    }
  }

  /** Every `topic@group` that has an offset. */
  async offsetKeys(broker: string): Promise<string[]> {
    const table = await readPages(ENTRIES_PER_PAGE, async ({ first, count }) => {
      const { GET_ALL_CONSUMER_OFFSET: row } = brokerRequests;
      const { body, header } = await this.#calls.ask(broker, row, {
        header: { offsetSeq: first, maxOffsetNum: count },
        what: 'read the offsets of a broker',
      });
      const page = await this.#finish(consumerOffsetTable.decodeInSlices(body, 'offsetTable'));
      return { entries: page.offsetTable, total: header.totalOffsetNum };
    });
    return [...table.keys()];
  }

  /** The age of the oldest message of a topic that a group has not consumed. */
  async lagMs(broker: string, topic: string, group: string): Promise<number> {
    const { body } = await this.#calls.ask(broker, brokerRequests.QUERY_CONSUME_TIME_SPAN, {
      header: { topic, group },
      what: `read the delay of group "${group}"`,
    });
    const spans = consumeTimeSpans.decode(body).consumeTimeSpanSet;
    // If the message has expired, RocketMQ subtracts -1 from the present time.
    const isKnown = ({ delayTime, maxTimeStamp }: (typeof spans)[number]): boolean =>
      delayTime < maxTimeStamp;
    const nowMs = this.#clock.wallMs();
    const ages = spans.map((span) => {
      if (span.maxTimeStamp <= 0) return 0;
      return isKnown(span) ? span.delayTime : nowMs - span.minTimeStamp;
    });
    return Math.max(0, ...ages);
  }

  async close(): Promise<void> {
    await this.#calls.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #finish<T>(steps: Generator<'pause', T>): Promise<T> {
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done === true) return step.value;
      await endOfTurn(this.#clock);
    }
  }
}
