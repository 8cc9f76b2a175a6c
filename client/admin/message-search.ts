/**
 * Finds stored messages by offset id, message id, key or tag. The answers of brokers are checked again
 * here, for two reasons: brokers look keys up by hash, and an offset id does not prove which broker's
 * log it refers to.
 */
import {
  decodeLastKey,
  encodeLastKey,
  Failure,
  formatIp,
  INDEX_TYPE,
  MASTER_ID,
  MalformedFrame,
  parseOffsetMessageId,
  requireTopicName,
} from '../../protocol/mod.ts';
import { formatAddress, type Runtime } from '../../runtime/mod.ts';
import type { BodyOptions, ReceivedMessage } from '../messages/message.ts';
import { inspectMessages } from '../messages/message-decoding.ts';
import { type ClientOptions, type StartArguments, withRuntime } from '../session/options.ts';
import { Session } from '../session/session.ts';
import { clusterInfo } from './calls/servers.ts';
import { type Server, serversOf } from './server.ts';

const TIMEOUT_MS = 5000;
const MESSAGES_MAX = 32;

export interface KeyQuery {
  readonly topic: string;
  readonly key: string;
  /** Maximum number of messages from each broker. The newest messages come first. */
  readonly messagesMax?: number | undefined;
  /** The range of store times; any time if absent. */
  readonly fromTimestamp?: number | undefined;
  readonly toTimestamp?: number | undefined;
}

export interface PageQuery extends KeyQuery {
  /** Whether `key` is a message key (the default) or a tag. */
  readonly by?: 'key' | 'tag' | undefined;
  /** The value of `next` from the previous page. */
  readonly after?: SearchPosition | undefined;
}

/** Where a search continues, for each broker group that may have older messages. It is plain JSON. */
export type SearchPosition = Readonly<Record<string, string>>;

export interface MessagePage {
  /** Newest first. Each broker group contributes up to `messagesMax` messages. */
  readonly messages: ReceivedMessage[];
  /** Undefined if there are no older messages. The last page may be empty. */
  readonly next: SearchPosition | undefined;
}

/** The request fields that select the index and the position at which the search starts. */
interface SearchFields {
  readonly _UNIQUE_KEY_QUERY?: boolean;
  readonly indexType?: string;
  readonly lastKey?: string | undefined;
}

interface ListedBroker {
  readonly brokerName: string;
  readonly address: string;
  /** True for the master, or for the replica with the lowest id if the group has no master. */
  readonly isFirst: boolean;
}

interface SearchTarget {
  readonly id: string;
  readonly logOffset: number;
}

export class MessageSearch implements AsyncDisposable {
  readonly #session: Session;
  readonly #servers: ReturnType<typeof serversOf>;

  private constructor(runtime: Runtime, { bodies, ...options }: ClientOptions & BodyOptions) {
    this.#session = new Session(runtime, { requestTimeoutMs: TIMEOUT_MS, ...options });
    this.#servers = serversOf(this.#session, bodies);
  }

  /** Throws a `Failure` if an option is wrong. Connections are opened when first needed. */
  static start(options: ClientOptions & BodyOptions): MessageSearch;
  static start(runtime: Runtime, options: ClientOptions & BodyOptions): MessageSearch;
  static start(...given: StartArguments<ClientOptions & BodyOptions>): MessageSearch {
    return new MessageSearch(...withRuntime(given));
  }

  /**
   * Finds the message with this `offsetMessageId`. The id contains the address of the broker that
   * stored the message. If that broker has moved or is known by a host name, the address may be unused
   * or belong to another broker. So the broker at that address is asked first, then all others. A
   * message is returned only if it has the id.
   */
  async findByOffsetId(id: string): Promise<ReceivedMessage | undefined> {
    const { storeHost, logOffset } = parseOffsetMessageId(id);
    const named = formatAddress({ host: formatIp(storeHost.address), port: storeHost.port });
    const brokers = await this.#listBrokers();
    const sought = { id: id.toUpperCase(), logOffset };
    return (
      (await this.#findAmong(
        brokers.filter(({ address }) => address === named),
        sought,
      )) ??
      (await this.#findAmong(
        brokers.filter(({ address, isFirst }) => isFirst && address !== named),
        sought,
      ))
    );
  }

  /** The messages of a topic with this `messageId`. There are several if a send was retried. */
  async findById(topic: string, id: string): Promise<ReceivedMessage[]> {
    const found = await this.#query({ topic, key: id }, () => ({ _UNIQUE_KEY_QUERY: true }));
    return found.filter(({ messageId }) => messageId === id);
  }

  async findByKey(query: KeyQuery): Promise<ReceivedMessage[]> {
    const found = await this.#query(query, () => ({}));
    return found.filter(({ keys }) => keys.includes(query.key));
  }

  /** Returns one page of the messages with a key or a tag, from the newest to the oldest. */
  async findPage(query: PageQuery): Promise<MessagePage> {
    const { after, by = 'key', key, topic } = query;
    const indexType = INDEX_TYPE[by];
    const lastKeys = new Map(Object.entries(after ?? {}));
    const answered = await this.#query(query, (name) =>
      after === undefined || lastKeys.has(name)
        ? { indexType, lastKey: lastKeys.get(name) }
        : undefined,
    );
    // Drops repeated messages: a broker that does not support paging returns the first page again.
    const isNew = ({ brokerName, logOffset }: ReceivedMessage): boolean => {
      const lastKey = lastKeys.get(brokerName);
      return lastKey === undefined || logOffset < decodeLastKey(lastKey).logOffset;
    };
    const found = answered.filter(isNew).toSorted((a, b) => b.logOffset - a.logOffset);
    // `Object.fromEntries` keeps the last entry of each broker group, which is its oldest message.
    const next = found.map((last) => [
      last.brokerName,
      encodeLastKey({ topic, indexType, key }, last),
    ]);
    return {
      messages: found
        .filter(({ keys, tags }) => (by === 'tag' ? tags === key : keys.includes(key)))
        .toSorted((a, b) => b.storeTimestamp - a.storeTimestamp),
      next: next.length === 0 ? undefined : Object.fromEntries(next),
    };
  }

  async close(): Promise<void> {
    await this.#session.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #query(
    query: KeyQuery,
    fieldsFor: (brokerName: string) => SearchFields | undefined,
  ): Promise<ReceivedMessage[]> {
    const { topic } = query;
    requireTopicName(topic);
    const route = await this.#session.nameServers.findRoute(topic);
    if (route === undefined) {
      throw new Failure('TopicNotFound', `Cannot search "${topic}": no broker has the topic`);
    }
    const answers = route.brokers.map(async ({ brokerName, addresses }) => {
      const address = addresses.get(MASTER_ID);
      const fields = fieldsFor(brokerName);
      if (address === undefined || fields === undefined) return [];
      return queryMessages(this.#servers.at(address), brokerName, { ...query, ...fields });
    });
    return (await Promise.all(answers)).flat();
  }

  /** An unreachable broker is an error only if no other broker has the message. */
  async #findAmong(
    brokers: readonly ListedBroker[],
    sought: SearchTarget,
  ): Promise<ReceivedMessage | undefined> {
    const answers = await Promise.allSettled(brokers.map((broker) => this.#view(broker, sought)));
    for (const answer of answers) {
      if (answer.status === 'fulfilled' && answer.value !== undefined) return answer.value;
    }
    const failed = answers.find((answer) => answer.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
    return undefined;
  }

  async #view(
    { address, brokerName }: ListedBroker,
    { id, logOffset }: SearchTarget,
  ): Promise<ReceivedMessage | undefined> {
    const broker = this.#servers.at(address);
    const body = await broker.find('VIEW_MESSAGE_BY_ID', `find message ${id}`, {
      offset: logOffset,
    });
    const found = body && decodeAny(body, brokerName, broker.link.bodies);
    return found?.find(({ offsetMessageId }) => offsetMessageId === id);
  }

  async #listBrokers(): Promise<ListedBroker[]> {
    const { brokers } = await clusterInfo(this.#servers.nameServer);
    return [...brokers].flatMap(([brokerName, { addresses }]) => {
      const first = Math.min(...addresses.keys());
      return Array.from(addresses, ([brokerId, address]) => ({
        brokerName,
        address,
        isFirst: brokerId === first,
      }));
    });
  }
}

/** Looks a key up in one broker's index. The caller must check that each message has the key. */
export async function queryMessages(
  broker: Server,
  brokerName: string,
  query: KeyQuery & SearchFields,
): Promise<ReceivedMessage[]> {
  const { topic, key, _UNIQUE_KEY_QUERY, indexType, lastKey } = query;
  const body = await broker.find('QUERY_MESSAGE', `search "${topic}"`, {
    topic,
    key,
    maxNum: query.messagesMax ?? MESSAGES_MAX,
    beginTimestamp: query.fromTimestamp ?? 0,
    endTimestamp: query.toTimestamp ?? Number.MAX_SAFE_INTEGER,
    _UNIQUE_KEY_QUERY,
    indexType,
    lastKey,
  });
  const found = body ? inspectMessages(body, brokerName, broker.link.bodies) : [];
  // Checks the topic, because the index stores only a hash of topic and key.
  return found.filter((message) => message.topic === topic);
}

/** Tolerates invalid data: if no message begins at the offset, a broker may return any bytes. */
function decodeAny(
  body: Buffer,
  brokerName: string,
  bodies: BodyOptions['bodies'],
): ReceivedMessage[] {
  try {
    return inspectMessages(body, brokerName, bodies);
  } catch (error) {
    if (error instanceof MalformedFrame) return [];
    throw error;
  }
}
