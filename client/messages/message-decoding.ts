/**
 * Decodes stored records as messages for applications. The records of one answer are similar, so
 * their topic, hosts and property names are decoded once.
 */
import {
  clampLong,
  type DecodedRecord,
  decodeRecord,
  decompress,
  decompressAside,
  formatIp,
  type Host,
  hasRoomForRecord,
  messagesIn,
  offsetMessageIds,
  PROPERTY,
  type Properties,
  PropertyList,
  RecordView,
  SYS_FLAG,
  WHOLE_BATCH,
} from '../../protocol/mod.ts';
import { formatAddress, type Runtime } from '../../runtime/mod.ts';
import {
  type BodyOptions,
  type ReceivedMessage,
  type ReceivedReply,
  showQueue,
} from './message.ts';

/** Decompressing a body of this size on the event loop is cheaper than passing it to another thread. */
const SMALL_BYTES_MAX = 256 * 1024;
/** The most that is decompressed on the event loop for one answer. */
const ANSWER_BYTES_MAX = 4 * 1024 * 1024;

/** Decompresses only small bodies. Pass each message that still has `compression` to `withPlainBody`. */
export function decodeMessages(body: Buffer, brokerName: string): ReceivedMessage[] {
  return new AnswerDecoder(brokerName, ANSWER_BYTES_MAX).decode(body);
}

/** Decompresses the body beside the event loop. If that fails, the message has `bodyError`. */
export async function withPlainBody(
  runtime: Runtime,
  { compression = 0, ...message }: ReceivedMessage,
): Promise<ReceivedMessage> {
  try {
    return { ...message, body: await decompressAside(runtime, message.body, compression) };
  } catch (error) {
    return withBodyError(message, error);
  }
}

export function unreadableError(message: ReceivedMessage): Error {
  const { bodyError, messageId, queueOffset } = message;
  const place = `offset ${queueOffset} of ${showQueue(message)}`;
  return new Error(`Cannot decompress message ${messageId} at ${place}: ${bodyError}`);
}

/** Like `decodeMessages`, for tools. If a body cannot be decompressed, the message is still returned. */
export function inspectMessages(
  body: Buffer,
  brokerName: string,
  bodies?: BodyOptions['bodies'],
): ReceivedMessage[] {
  const stored = new AnswerDecoder(brokerName, 0).decode(body);
  return bodies === 'stored' ? stored : stored.map(withOriginalBody);
}

/** Decodes a reply, which is not sent as a record. Throws if its body cannot be decompressed. */
export function decodeReply(body: Buffer, sysFlag: number, properties: Properties): ReceivedReply {
  return { body: decompress(body, sysFlag), properties };
}

function withOriginalBody({ compression = 0, ...message }: ReceivedMessage): ReceivedMessage {
  try {
    return { ...message, body: decompress(message.body, compression) };
  } catch (error) {
    return withBodyError(message, error);
  }
}

function withBodyError(message: ReceivedMessage, error: unknown): ReceivedMessage {
  return { ...message, bodyError: error instanceof Error ? error.message : String(error) };
}

/** The fields that differ between the messages of a batch. */
type Content = Pick<DecodedRecord, 'body' | 'flag' | 'queueOffset' | 'sysFlag'>;

interface ShownHost {
  readonly host: Host;
  readonly text: string;
  readonly idAt: (logOffset: number) => string;
}

/** A scratch list that all decoders reuse. This is safe because decoding is synchronous. */
const storedProperties = new PropertyList();
const shownHosts = new WeakMap<Host, ShownHost>();

class AnswerDecoder {
  readonly #brokerName: string;
  /** How many more bytes may be decompressed. */
  #roomBytes: number;
  readonly #record = new RecordView();
  /** The topic and hosts of the previous record. */
  #topic = '';
  #born: ShownHost | undefined;
  #store: ShownHost | undefined;

  constructor(brokerName: string, roomBytes: number) {
    this.#brokerName = brokerName;
    this.#roomBytes = roomBytes;
  }

  decode(answer: Buffer): ReceivedMessage[] {
    const messages: ReceivedMessage[] = [];
    const record = this.#record;
    for (let at = 0; hasRoomForRecord(answer, at); at += record.size) {
      const { sysFlag, propertiesStart, propertiesEnd } = record.read(answer, at);
      if ((sysFlag & WHOLE_BATCH) !== WHOLE_BATCH) {
        const properties = storedProperties.read(answer, propertiesStart, propertiesEnd).toMap();
        messages.push(this.#withBody(record, properties));
        continue;
      }
      for (const content of messagesIn(decodeRecord(answer, at))) {
        messages.push(this.#withBody(content, storedProperties.read(content.properties).toMap()));
      }
    }
    return messages;
  }

  #withBody(content: Content, properties: Properties): ReceivedMessage {
    const { body, sysFlag } = content;
    const plain = (sysFlag & SYS_FLAG.compressed) === 0 ? body : this.#findSmall(body, sysFlag);
    if (plain !== undefined) return this.#message(content, plain, properties);
    const compression = sysFlag & (SYS_FLAG.compressed | SYS_FLAG.compressionMask);
    return { ...this.#message(content, body, properties), compression };
  }

  /** Undefined if the body is large or damaged. `withPlainBody` tells these apart. */
  #findSmall(body: Buffer, sysFlag: number): Buffer | undefined {
    if (this.#roomBytes <= 0 || body.length > SMALL_BYTES_MAX) return undefined;
    try {
      const plain = decompress(body, sysFlag, SMALL_BYTES_MAX);
      this.#roomBytes -= plain.length;
      return plain;
    } catch {
      this.#roomBytes -= SMALL_BYTES_MAX;
      return undefined;
    }
  }

  #message({ flag, queueOffset }: Content, body: Buffer, properties: Properties): ReceivedMessage {
    const record = this.#record;
    if (!record.hasTopic(this.#topic)) this.#topic = record.topic;
    const { bornHost, storeHost } = record;
    if (this.#born?.host !== bornHost) this.#born = shown(bornHost);
    if (this.#store?.host !== storeHost) this.#store = shown(storeHost);
    const { logOffset } = record;
    const offsetMessageId = this.#store.idAt(logOffset);
    return {
      topic: this.#topic,
      brokerName: this.#brokerName,
      queueId: record.queueId,
      flag,
      queueOffset,
      logOffset,
      reconsumeTimes: record.reconsumeTimes,
      properties,
      body,
      tags: properties.get(PROPERTY.TAGS),
      keys: splitKeys(properties.get(PROPERTY.KEYS)),
      messageId: properties.get(PROPERTY.UNIQUE_KEY) ?? offsetMessageId,
      offsetMessageId,
      bornTimestamp: clampLong(record.bornTimestamp),
      bornHost: this.#born.text,
      storeTimestamp: record.storeTimestamp,
      storeHost: this.#store.text,
    };
  }
}

function shown(host: Host): ShownHost {
  let known = shownHosts.get(host);
  if (known === undefined) {
    const text = formatAddress({ host: formatIp(host.address), port: host.port });
    known = { host, text, idAt: offsetMessageIds(host) };
    shownHosts.set(host, known);
  }
  return known;
}

function splitKeys(text: string | undefined): string[] {
  if (text === undefined) return [];
  return text.includes(' ') ? text.split(' ').filter((key) => key !== '') : [text];
}
