/** What every kind of consumer does as a member of its group: heartbeats, retries, dead letters. */

import {
  type Reply,
  SilenceWatch,
  type TypedRequest,
  type TypedRow,
} from '../../network/remoting/mod.ts';
import type { ConsumerData } from '../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  type Command,
  clientRequests,
  EXACT_NAME,
  Failure,
  requireGroupName,
  requireTopicName,
  retryTopic,
} from '../../protocol/mod.ts';
import { AssertionError, type Runtime } from '../../runtime/mod.ts';
import type { MessageQueue, ReceivedMessage } from '../messages/message.ts';
import type { Settlement } from '../messages/tracing.ts';
import { findMaster } from '../session/route.ts';
import { type Membership, Session } from '../session/session.ts';
import { unlessRefused } from '../session/unless-refused.ts';
import type { HandBackFields } from './hand-back.ts';
import { guardOnError, type OnError } from './handlers/callbacks.ts';
import { Handling } from './handling.ts';
import type { MemberOptions } from './member-options.ts';
import { requireUsableFilter } from './sql-filter.ts';
import { type QueueState, runningInfo } from './status/running-info.ts';
import {
  type Filter,
  type StartFrom,
  type Subscription,
  subscriptionData,
  subscriptionOf,
} from './subscription.ts';

const HAND_BACK_TIMEOUT_MS = 5000;
/** The largest retry limit that fits into the request's 32-bit field. */
const RETRIES_MAX = 2 ** 31 - 1;
const DELAY_LEVELS = { nack: 0, reject: -1 } as const;

/** A broker group, with a topic whose route contains that group. */
export type Place = Pick<MessageQueue, 'topic' | 'brokerName'>;

/** The behaviour that differs between the kinds of consumers. */
export interface MemberKind {
  readonly mode: 'shared' | 'all' | 'pop';
  readonly isOrdered: boolean;
  readonly filters: Readonly<Record<string, Filter>>;
  readonly startFrom: StartFrom;
  readonly queues?: () => QueueState[];
  /** Handles a request from the broker. Returns false if the consumer does not know the request. */
  readonly onNotice?: (command: Command) => boolean;
}

export class Member {
  readonly session: Session;
  readonly group: string;
  readonly subscriptions: readonly Subscription[];
  readonly handling: Handling;
  readonly silenceWatch: SilenceWatch;
  /** The application's, if it has one. It never throws. */
  readonly onError: OnError | undefined;
  readonly #kind: MemberKind;
  readonly #startTimestamp: number;

  constructor(runtime: Runtime, options: MemberOptions, kind: MemberKind) {
    const { group } = options;
    requireGroupName(group);
    const topics = Object.entries(kind.filters);
    for (const [topic] of topics) requireTopicName(topic);
    if (kind.mode === 'shared') topics.push([retryTopic(group), '*']);
    this.group = group;
    this.onError = guardOnError(runtime.log, options);
    this.#kind = kind;
    this.#startTimestamp = runtime.clock.wallMs();
    this.subscriptions = topics.map(([topic, filter]) =>
      subscriptionOf(topic, filter, this.#startTimestamp),
    );
    this.session = new Session(runtime, options, {
      role: 'consumer',
      onProblem: this.onError,
      membership: () => this.#membership(),
      onRequest: (command) =>
        command.code === clientRequests.GET_CONSUMER_RUNNING_INFO.code
          ? this.#runningInfo()
          : (kind.onNotice?.(command) ?? false),
    });
    this.silenceWatch = new SilenceWatch(runtime.clock, group, options.requestTimeoutMs);
    this.handling = new Handling(runtime, options, kind, this.session.tracing);
  }

  async join(): Promise<void> {
    const { group, session, subscriptions } = this;
    await Promise.allSettled(subscriptions.map(({ topic }) => session.routes.find(topic)));
    // Filters are checked before the heartbeat, so that a bad filter does not disturb other members.
    await Promise.all(subscriptions.map((one) => requireUsableFilter(session, group, one)));
    await session.heartbeat();
  }

  async leave(): Promise<void> {
    await this.session.leave({ consumerGroup: this.group });
    await this.session.close();
  }

  readonly report = (error: unknown): void => {
    if (error instanceof AssertionError) throw error;
    if (error instanceof Error) this.onError?.(error);
  };

  /** Logs a wrong value of the application. The session itself reports what servers answer. */
  readonly warnIfLasting = (error: unknown): void => {
    if (!(error instanceof Failure) || error.name !== 'InvalidParameter') return;
    this.session.problems.raise('WrongValue', { key: 'value', detail: error.message });
  };

  /** Reports the `removedCount` of a pop's answer. */
  noteRemoved({ topic, brokerName }: Place, count = 0): void {
    if (count === 0) return;
    const what = `${count} messages of ${topic}@${brokerName}`;
    const reason = `they were removed before "${this.group}" read them`;
    this.session.problems.noteRemoved(`Cannot deliver ${what}: ${reason}`);
  }

  /** Finds the master in the route, because the address in a message may be out of date. */
  async requireMaster({ topic, brokerName }: Place): Promise<string> {
    const route = await this.session.routes.find(topic);
    const address = route && findMaster(route, brokerName);
    if (address !== undefined) return address;
    const message = `Cannot consume "${topic}": broker group "${brokerName}" has no master now`;
    throw new Failure('ServiceNotAvailable', message);
  }

  async askMaster<Q, A>(
    place: Place,
    row: TypedRow<Q, A>,
    request: TypedRequest<Q>,
  ): Promise<Reply<A>> {
    try {
      return await this.session.ask(await this.requireMaster(place), row, request);
    } catch (error) {
      // Refreshes the route for the next try, because the master may have moved.
      void unlessRefused(this.session.routes.refresh(place.topic));
      throw error;
    }
  }

  settle<T>(how: Settlement, message: ReceivedMessage, run: () => Promise<T>): Promise<T> {
    return this.session.tracing?.settle(how, message, this.group, run) ?? run();
  }

  /** Sends a message back, for a retry (`nack`) or as a dead letter (`reject`). False if that fails. */
  async handBack(
    how: 'nack' | 'reject',
    message: ReceivedMessage,
    from: Place,
    why: HandBackFields,
  ): Promise<boolean> {
    if (this.#kind.mode === 'all') return false;
    const header = {
      offset: message.logOffset,
      group: this.group,
      delayLevel: DELAY_LEVELS[how],
      originMsgId: message.messageId,
      originTopic: message.topic,
      maxReconsumeTimes: Math.min(this.handling.retriesMax, RETRIES_MAX),
      bname: from.brokerName,
      ...why,
    };
    const request = { header, fields: EXACT_NAME, timeoutMs: HAND_BACK_TIMEOUT_MS };
    const ask = () => this.askMaster(from, brokerRequests.CONSUMER_SEND_MSG_BACK, request);
    return (await unlessRefused(this.settle(how, message, ask))) !== undefined;
  }

  get #consumeType(): 'CONSUME_POP' | 'CONSUME_PASSIVELY' {
    return this.#kind.mode === 'pop' ? 'CONSUME_POP' : 'CONSUME_PASSIVELY';
  }

  #membership(): Membership {
    const consumer: ConsumerData = {
      consumeFromWhere: fromWhere(this.#kind.startFrom),
      consumeType: this.#consumeType,
      groupName: this.group,
      messageModel: this.#kind.mode === 'all' ? 'BROADCASTING' : 'CLUSTERING',
      subscriptionDataSet: this.subscriptions.map(subscriptionData),
      unitMode: false,
    };
    return { producerDataSet: [], consumerDataSet: [consumer] };
  }

  #runningInfo(): Buffer {
    const queues = this.#kind.queues?.() ?? [];
    return runningInfo({
      startTimestamp: this.#startTimestamp,
      consumeType: this.#consumeType,
      isOrdered: this.#kind.isOrdered || queues.some(({ locked }) => locked),
      nameServers: this.session.nameServers.addresses,
      subscriptions: this.subscriptions.map(subscriptionData),
      queues,
      statusTable: this.handling.rates.statusTable,
      problems: this.session.problems.open,
      pausedTopics: this.handling.pauses.topics,
    });
  }
}

function fromWhere(startFrom: StartFrom): ConsumerData['consumeFromWhere'] {
  if (startFrom === 'last') return 'CONSUME_FROM_LAST_OFFSET';
  return startFrom === 'first' ? 'CONSUME_FROM_FIRST_OFFSET' : 'CONSUME_FROM_TIMESTAMP';
}
