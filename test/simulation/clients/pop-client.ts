/** A POP consumer for tests. It builds handles from answers in the way of RocketMQ's clients. */
import { batchAck, encodeAckBits } from '../../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  type Command,
  decodeRecords,
  formatPopHandle,
  type PopHandle,
  PROPERTY,
  type Properties,
  parsePopHandle,
  parseProperties,
  type RequestHeader,
  realTopicOf,
  retryFlagOf,
  type WireFields,
} from '../../../protocol/mod.ts';

export type PopFields = Partial<RequestHeader<typeof brokerRequests, 'POP_MESSAGE'>>;
type Answer = Pick<Command, 'code' | 'remark' | 'fields' | 'body'>;
export type Call = (request: {
  code: number;
  fields: WireFields;
  body?: Buffer;
}) => Promise<Answer>;

export interface PoppedMessage {
  readonly text: string;
  readonly topic: string;
  readonly properties: Properties;
  /** How often it was delivered before. */
  readonly retries: number;
  readonly handle: PopHandle;
}

export class PopClient {
  readonly #call: Call;
  readonly #usual: RequestHeader<typeof brokerRequests, 'POP_MESSAGE'>;

  constructor(call: Call, usual: PopFields = {}) {
    this.#call = call;
    this.#usual = {
      consumerGroup: 'g',
      topic: 'orders',
      queueId: -1,
      maxMsgNums: 32,
      invisibleTime: 10_000,
      pollTime: 0,
      bornTime: 0,
      initMode: 0,
      ...usual,
    };
  }

  ask(fields: PopFields = {}): Promise<Answer> {
    const { code, request } = brokerRequests.POP_MESSAGE;
    return this.#call({ code, fields: request.encode({ ...this.#usual, ...fields }) });
  }

  /** Empty also if the pop is refused. */
  async pop(fields: PopFields = {}): Promise<PoppedMessage[]> {
    const answer = await this.ask(fields);
    return Array.from(decodeRecords(answer.body), (record) => {
      const { popTime, invisibleTime, reviveQid, startOffsetInfo, orderCountInfo } = answer.fields;
      const { topic, queueId, queueOffset } = record;
      const properties = parseProperties(record.properties);
      const retry = retryFlagOf(topic);
      const start = valueIn(startOffsetInfo, `${retry} ${queueId} `);
      const own = `${start} ${popTime} ${invisibleTime} ${reviveQid} ${retry} broker-a ${queueId} ${queueOffset}`;
      const handle = parsePopHandle(properties.get(PROPERTY.POP_CHECK_POINT) ?? own);
      const retries = Number(
        valueIn(orderCountInfo, `${retry} qo${queueId}%${queueOffset} `) ?? record.reconsumeTimes,
      );
      return { text: record.body.toString(), topic, properties, retries, handle };
    });
  }

  async texts(fields: PopFields = {}): Promise<string[]> {
    return (await this.pop(fields)).map(({ text }) => text);
  }

  /** Resolves with the code of the answer. */
  async ack({ handle }: PoppedMessage): Promise<number> {
    const { code, request } = brokerRequests.ACK_MESSAGE;
    return (await this.#call({ code, fields: request.encode(this.#about(handle)) })).code;
  }

  /** Like `ack`, with one request for all. */
  async ackAll(messages: readonly PoppedMessage[]): Promise<number> {
    const { consumerGroup: c, topic: t } = this.#usual;
    const byPop = Map.groupBy(messages, ({ handle }) => formatPopHandle({ ...handle, offset: 0 }));
    const acks = Array.from(byPop, ([key, its]) => {
      const {
        startOffset: so,
        popMs: pt,
        invisibleMs: it,
        queueId: q,
        retry,
        reviveQueueId: rq,
      } = parsePopHandle(key);
      const b = encodeAckBits(
        so,
        its.map(({ handle }) => handle.offset),
      );
      return { b, c, it, pt, q, r: String(retry), rq, so, t };
    });
    const body = batchAck.encode({ acks, brokerName: 'broker-a' });
    return (await this.#call({ code: brokerRequests.BATCH_ACK_MESSAGE.code, fields: {}, body }))
      .code;
  }

  /** Resolves with the message and its new handle, or with `message` itself if it is refused. */
  async change(
    message: PoppedMessage,
    invisibleTime: number,
    suspend?: boolean,
  ): Promise<PoppedMessage> {
    const { code, request, response } = brokerRequests.CHANGE_MESSAGE_INVISIBLETIME;
    const { handle } = message;
    const answer = await this.#call({
      code,
      fields: request.encode({ ...this.#about(handle), invisibleTime, suspend }),
    });
    if (answer.code !== 0) return message;
    const { popTime: popMs, invisibleTime: invisibleMs } = response.decode(answer.fields);
    return { ...message, handle: { ...handle, startOffset: handle.offset, popMs, invisibleMs } };
  }

  #about(handle: PopHandle) {
    const { consumerGroup, topic } = this.#usual;
    const { offset, queueId, retry } = handle;
    return {
      consumerGroup,
      topic: realTopicOf(topic, consumerGroup, retry),
      queueId,
      offset,
      extraInfo: formatPopHandle(handle),
    };
  }
}

function valueIn(list: string | undefined, key: string): string | undefined {
  return list
    ?.split(';')
    .find((entry) => entry.startsWith(key))
    ?.slice(key.length);
}
