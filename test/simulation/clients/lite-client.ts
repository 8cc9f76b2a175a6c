/** The requests of a lite consumer and of its producers, as a proxy sends them to one broker. */
import {
  type LiteSubscription,
  liteSubscriptions,
  subscriptionGroupConfig,
} from '../../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  type Command,
  decodeRecords,
  ORDERED_REVIVE_QUEUE,
  PROPERTY,
  parseProperties,
  type RequestHeader,
} from '../../../protocol/mod.ts';

type Table = typeof brokerRequests;
type Call = (request: {
  code: number;
  fields: Command['fields'];
  body?: Buffer | undefined;
}) => Promise<Command>;
type PopFields = Partial<RequestHeader<Table, 'POP_LITE_MESSAGE'>>;

export interface LiteMessage {
  readonly text: string;
  readonly liteTopic: string;
  readonly offset: number;
  /** How often it was delivered before. */
  readonly count: number;
  readonly extraInfo: string;
}

export class LiteClient {
  readonly #call: Call;
  readonly #clientId: string;
  readonly #group: string;
  readonly #topic = 'sessions';

  constructor(call: Call, clientId = 'client', group = 'agents') {
    this.#call = call;
    this.#clientId = clientId;
    this.#group = group;
  }

  ask<N extends keyof Table>(name: N, header: RequestHeader<Table, N>, body?: Buffer) {
    const { code, request } = brokerRequests[name];
    return this.#call({ code, fields: request.encode(header as never), body });
  }

  /** Creates the parent topic. `attributes` are further ones, each with a leading `,+`. */
  putTopic(attributes = ''): Promise<Command> {
    return this.ask('UPDATE_AND_CREATE_TOPIC', {
      topic: this.#topic,
      defaultTopic: 'TBW102',
      readQueueNums: 1,
      writeQueueNums: 1,
      perm: 6,
      topicFilterType: 'SINGLE_TAG',
      order: false,
      attributes: `+message.type=LITE${attributes}`,
    });
  }

  putGroup(more: Readonly<Record<string, string>> = {}): Promise<Command> {
    const attributes = new Map(Object.entries({ '+lite.bind.topic': this.#topic, ...more }));
    const group = { ...subscriptionGroupConfig.fallback(), groupName: this.#group, attributes };
    return this.ask(
      'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP',
      {},
      subscriptionGroupConfig.encode(group),
    );
  }

  /** `property` may also be that of light queues. */
  send(name: string, text: string, property: string = PROPERTY.LITE_TOPIC): Promise<Command> {
    const header = {
      producerGroup: 'producers',
      topic: this.#topic,
      defaultTopic: 'TBW102',
      defaultTopicQueueNums: 1,
      queueId: 0,
      sysFlag: 0,
      bornTimestamp: 0,
      flag: 0,
      properties: `${property}\u0001${name}\u0002`,
    };
    return this.ask('SEND_MESSAGE', header, Buffer.from(text));
  }

  change(
    action: LiteSubscription['action'],
    liteTopicSet: readonly string[],
    offsetOption?: LiteSubscription['offsetOption'],
  ): Promise<Command> {
    const names = { clientId: this.#clientId, group: this.#group, topic: this.#topic };
    const change = { ...names, action, liteTopicSet, offsetOption, version: 0 };
    return this.ask(
      'LITE_SUBSCRIPTION_CTL',
      {},
      liteSubscriptions.encode({ subscriptionSet: [change] }),
    );
  }

  askToPop(fields: PopFields = {}): Promise<Command> {
    const names = { clientId: this.#clientId, consumerGroup: this.#group, topic: this.#topic };
    const usual = { maxMsgNum: 32, invisibleTime: 10_000, pollTime: 0 };
    return this.ask('POP_LITE_MESSAGE', { ...names, ...usual, ...fields });
  }

  async pop(fields: PopFields = {}): Promise<LiteMessage[]> {
    return LiteClient.messagesIn(await this.askToPop(fields));
  }

  static messagesIn({ body, code, fields }: Command): LiteMessage[] {
    const counts = fields['orderCountInfo']?.split(';') ?? [];
    return Array.from(code === 0 ? decodeRecords(body) : [], (record, index) => {
      const properties = parseProperties(record.properties);
      const offset = Number(properties.get(PROPERTY.INNER_MULTI_QUEUE_OFFSET));
      return {
        text: record.body.toString(),
        liteTopic: properties.get(PROPERTY.LITE_TOPIC) ?? '',
        offset,
        count: Number(counts[index]),
        extraInfo: `0 ${fields['popTime']} ${fields['invisibleTime']} ${ORDERED_REVIVE_QUEUE} 0 broker 0 ${offset}`,
      };
    });
  }

  ack(message: LiteMessage): Promise<Command> {
    return this.ask('ACK_MESSAGE', this.#about(message));
  }

  changeInvisibleTime(message: LiteMessage, invisibleTime: number, suspend = false) {
    return this.ask('CHANGE_MESSAGE_INVISIBLETIME', {
      ...this.#about(message),
      invisibleTime,
      suspend,
    });
  }

  /** Pops and acknowledges until nothing is left. Returns the texts, joined. */
  async drain(): Promise<string> {
    const messages = await this.pop();
    for (const message of messages) await this.ack(message);
    return messages.length === 0
      ? ''
      : messages.map(({ text }) => text).join('') + (await this.drain());
  }

  #about({ extraInfo, liteTopic, offset }: LiteMessage) {
    return {
      consumerGroup: this.#group,
      topic: this.#topic,
      queueId: 0,
      extraInfo,
      offset,
      liteTopic,
    };
  }
}
