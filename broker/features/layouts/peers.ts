/** Asks the other broker groups of a topic about its layout. */
import type { Reply, TypedRequest, TypedRow } from '../../../network/remoting/mod.ts';
import {
  type LayoutAnswer,
  type LayoutNews,
  type LayoutProgress,
  layoutAnswer,
  layoutNews,
  layoutProgress,
} from '../../../protocol/bodies/mod.ts';
import { brokerRequests, Failure } from '../../../protocol/mod.ts';
import { NetworkError } from '../../../runtime/mod.ts';
import type { OtherBrokers } from '../../clients/peers/other-brokers.ts';
import type { KnownGroups } from '../../security/sharing/known-groups.ts';
import type { Leaving, LeavingQuery } from './leaving.ts';

/**
 * Why a group gives no answer.
 * - `gone`: it lacks the topic, or was forgotten. It has no messages that anybody must wait for.
 * - `emptied`: like `gone`, but its store has lost the topic after values had moved to it.
 * - `foreign`: it keeps no layout for the topic, like a broker of RocketMQ.
 * - `silent`: it may come back.
 */
export type Absence = 'gone' | 'emptied' | 'foreign' | 'silent';

interface Asked {
  readonly brokerName: string;
  readonly topic: string;
}

const ANSWER_MS = 1000;
/** Values may have to be read from a disk. */
const VALUES_MS = 10_000;
const { EXCHANGE_KEY_LAYOUTS, GET_LAYOUT_PROGRESS, GET_LEAVING_VALUES } = brokerRequests;

export class Peers {
  readonly #others: OtherBrokers;
  readonly #members: Pick<KnownGroups, 'isForgotten'>;

  constructor(others: OtherBrokers, members: Pick<KnownGroups, 'isForgotten'>) {
    this.#others = others;
    this.#members = members;
  }

  async exchange(asked: Asked, news: LayoutNews): Promise<LayoutAnswer | Absence> {
    const header = { brokerName: asked.brokerName, topicName: asked.topic };
    const request = { header, body: layoutNews.encode(news) };
    const hasKeys = news.generations.some(({ groups }) =>
      groups.some(({ brokerName }) => brokerName === asked.brokerName),
    );
    const answer = await this.#ask({ ...asked, hasKeys }, EXCHANGE_KEY_LAYOUTS, request);
    if (typeof answer === 'string') return answer;
    const decoded = layoutAnswer.decode(answer.body);
    return decoded.isEmptied === true ? 'emptied' : decoded;
  }

  async readProgress(
    asked: Asked,
    groupName: string,
    names?: readonly string[],
  ): Promise<LayoutProgress | Absence> {
    const liteTopics = names?.join();
    const header = { brokerName: asked.brokerName, topicName: asked.topic, groupName, liteTopics };
    const answer = await this.#ask({ ...asked, hasKeys: true }, GET_LAYOUT_PROGRESS, { header });
    return typeof answer === 'string' ? answer : layoutProgress.decode(answer.body);
  }

  async readLeaving(asked: Asked, query: LeavingQuery): Promise<Leaving | Absence> {
    const header = { brokerName: asked.brokerName, topicName: asked.topic, ...query };
    const request = { header, timeoutMs: VALUES_MS };
    const answer = await this.#ask({ ...asked, hasKeys: true }, GET_LEAVING_VALUES, request);
    if (typeof answer === 'string') return answer;
    const {
      isSwept = false,
      nextOffset: offset = 0,
      nextQueueId: queueId,
      recordsMax,
    } = answer.header;
    const next = queueId === undefined ? undefined : { queueId, offset };
    return { records: answer.body, next, recordsMax, isSwept };
  }

  async #ask<Q, A>(
    { brokerName, hasKeys, topic }: Asked & { readonly hasKeys: boolean },
    row: TypedRow<Q, A>,
    request: TypedRequest<Q>,
  ): Promise<Reply<A> | Absence> {
    const askBy = (routed: string) =>
      this.#others.ask({ brokerName, topic: routed }, row, { timeoutMs: ANSWER_MS, ...request });
    try {
      // A group that has lost the topic is still in the route of the topic with its own name.
      return await askBy(topic).catch((error: unknown) => {
        if (error instanceof NetworkError && error.code === 'UnknownHost') return askBy(brokerName);
        throw error;
      });
    } catch (error) {
      if (!(error instanceof Failure || error instanceof NetworkError)) throw error;
      const absence = error instanceof Failure ? absenceOf(error, hasKeys) : 'silent';
      return absence === 'silent' && this.#members.isForgotten(brokerName) ? 'gone' : absence;
    }
  }
}

/** A group with keys has kept a layout before. If it refuses the caller, it still has those keys. */
function absenceOf({ name }: Failure, hasKeys: boolean): Absence {
  if (name === 'TopicNotFound') return 'gone';
  if (name === 'NoPermission') return hasKeys ? 'silent' : 'foreign';
  return name === 'RequestNotSupported' ? 'foreign' : 'silent';
}
