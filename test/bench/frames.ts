/** The request frames of the load generator, as a Java producer and consumer would send them. */
import { createHmac } from 'node:crypto';

/** Ten digits, which the generator replaces with its own. */
const OPAQUE = 1_000_000_001;
const VERSION = 479;
/** The flag of a request that gets no answer. */
const ONEWAY = 2;

export const BENCH_TOPIC = 'BenchTopic';
export const BENCH_GROUP = 'bench';
export const BENCH_QUEUES = 8;
/** The name of one of many topics; the generator writes other numbers in its place. */
export const manyTopic = (number: number): string => `Topic${String(number).padStart(5, '0')}`;
export const PULL_MESSAGES = 32;

export type Header = 'json' | 'binary';

export interface User {
  readonly username: string;
  readonly password: string;
  readonly token?: string;
  /** A file with its certificate and key. */
  readonly certificate?: string;
}

/** The users of a closed broker: one that may do everything, and one with rules for the load. */
export const ADMIN: User = { username: 'admin', password: 'admin-password' };
export const APPLICATION: User = { username: 'application', password: 'application-password' };

export const LONG_DELAY_MS = 35_000;

const TRACE_PARENT = 'traceparent\u000100-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331';

/** What else a send asks for: further properties, and the flags of its header. */
const kinds = {
  plain: { properties: '', sysFlag: '0' },
  /** Delivered after a second, by delay level. */
  delayed: { properties: 'DELAY\u00011\u0002', sysFlag: '0' },
  /** Delivered after a second, by timer. */
  timed: { properties: 'TIMER_DELAY_SEC\u00011\u0002', sysFlag: '0' },
  /** Like `timed`, but so late that very many wait together. */
  late: { properties: `TIMER_DELAY_MS\u0001${LONG_DELAY_MS}\u0002`, sysFlag: '0' },
  /** With the context of a trace that its sender has not sampled, and of one that it has. */
  unsampled: { properties: `${TRACE_PARENT}-00\u0002`, sysFlag: '0' },
  sampled: { properties: `${TRACE_PARENT}-01\u0002`, sysFlag: '0' },
  /** Delivered once its transaction is committed. */
  half: { properties: 'TRAN_MSG\u0001true\u0002PGROUP\u0001bench\u0002', sysFlag: '4' },
} as const;
export type Kind = keyof typeof kinds;

const SAME_KEY = '7F0000010BD418B4AAC2128F3C5A0000';
/** The generator gives each message another one; `run` tells its runs apart. */
export const eachKey = (run: number): string =>
  `7F0000010BD418B4${String(run).padStart(5, '0')}K${'0'.repeat(10)}`;

/**
 * SEND_MESSAGE_V2 with the properties of a typical message: keys, unique key and tag. With `batch`,
 * SEND_BATCH_MESSAGE with so many of these messages.
 */
export function sendFrame(
  header: Header,
  bodyBytes: number,
  {
    topic = BENCH_TOPIC,
    kind = 'plain' as Kind,
    uniqueKey = SAME_KEY,
    user = undefined as User | undefined,
    batch = undefined as number | undefined,
  } = {},
): Buffer {
  const { properties, sysFlag } = kinds[kind];
  const fields = {
    a: 'bench',
    b: topic,
    c: 'TBW102',
    d: '4',
    e: '0',
    f: sysFlag,
    g: '1700000000000',
    h: '0',
    i: batch === undefined ? `${propertiesOf(uniqueKey)}${properties}` : 'WAIT\u0001true\u0002',
    j: '0',
    k: 'false',
    m: String(batch !== undefined),
    n: 'broker-a',
  };
  const one = Buffer.alloc(bodyBytes, 'a');
  const body = batch === undefined ? one : batchOf(one, batch);
  const code = batch === undefined ? 310 : 320;
  const sent = user === undefined ? fields : signedFields(user, fields, body);
  return header === 'json' ? jsonFrame(code, sent, body) : binaryFrame(code, sent, body);
}

const propertiesOf = (uniqueKey: string): string =>
  `KEYS\u0001order-20250919-000123\u0002UNIQ_KEY\u0001${uniqueKey}\u0002WAIT\u0001true\u0002TAGS\u0001TagA\u0002`;

/** Each message: its size, three numbers that stay 0, and body and properties with their lengths. */
function batchOf(body: Buffer, count: number): Buffer {
  const messages = Array.from({ length: count }, (_, index) => {
    const properties = propertiesOf(`${SAME_KEY.slice(0, -4)}${String(index).padStart(4, '0')}`);
    const message = Buffer.alloc(22 + body.length + properties.length);
    message.writeInt32BE(message.length, 0);
    message.writeInt32BE(body.length, 16);
    body.copy(message, 20);
    message.writeInt16BE(properties.length, 20 + body.length);
    message.write(properties, 22 + body.length);
    return message;
  });
  return Buffer.concat(messages);
}

/** The fields with the signature of `user`, sorted by their keys. */
export function signedFields(user: User, fields: object, body: Buffer = Buffer.alloc(0)): Fields {
  const token = user.token && { SecurityToken: user.token };
  const entries = Object.entries({ ...fields, ...token, AccessKey: user.username, Signature: '' });
  const sorted = Object.fromEntries(entries.sort(([one], [other]) => (one < other ? -1 : 1)));
  const hmac = createHmac('sha1', user.password).update(Object.values(sorted).join(''));
  return { ...sorted, Signature: hmac.update(body).digest('base64') };
}

/** END_TRANSACTION: a commit. The generator sets the position and the id of the half message. */
export function commitFrame(): Buffer {
  const fields = {
    bname: 'broker-a',
    commitLogOffset: '0'.repeat(15),
    commitOrRollback: '8',
    fromTransactionCheck: 'false',
    msgId: eachKey(0),
    producerGroup: 'bench',
    topic: BENCH_TOPIC,
    tranStateTableOffset: '0'.repeat(12),
    transactionId: eachKey(0),
  };
  return jsonFrame(37, fields, Buffer.alloc(0), ONEWAY);
}

/** An expression that all messages of `sendFrame` match. */
const EXPRESSION = "TAGS = 'TagA' AND KEYS IS NOT NULL";

/**
 * PULL_MESSAGE from an offset that the generator sets. With `waits`, it waits for messages; with
 * `filters`, the broker filters them by their properties; with `commits`, it also commits an offset.
 */
export function pullFrame({
  waits = false,
  filters = false,
  commits = false,
  user = undefined as User | undefined,
} = {}): Buffer {
  const fields = {
    bname: 'broker-a',
    commitOffset: '000000000000',
    consumerGroup: BENCH_GROUP,
    expressionType: filters ? 'SQL92' : 'TAG',
    maxMsgNums: String(PULL_MESSAGES),
    queueId: '0',
    queueOffset: '000000000000',
    subVersion: '1700000000000',
    subscription: filters ? EXPRESSION : '*',
    suspendTimeoutMillis: '15000',
    sysFlag: String(4 + (waits ? 2 : 0) + (commits ? 1 : 0)),
    topic: BENCH_TOPIC,
  };
  return jsonFrame(11, user === undefined ? fields : signedFields(user, fields), Buffer.alloc(0));
}

type Fields = Readonly<Record<string, string>>;

function jsonFrame(code: number, extFields: Fields, body: Buffer, flag = 0): Buffer {
  const header = JSON.stringify({
    code,
    extFields,
    flag,
    language: 'JAVA',
    opaque: OPAQUE,
    serializeTypeCurrentRPC: 'JSON',
    version: VERSION,
  });
  return frame(0, Buffer.from(header), body);
}

/** ROCKETMQ serialization: code, language, version, opaque, flag, remark, then the fields. */
function binaryFrame(code: number, fields: Fields, body: Buffer): Buffer {
  const entries = Buffer.concat(Object.entries(fields).map(([key, value]) => entry(key, value)));
  const fixed = Buffer.alloc(21);
  fixed.writeInt16BE(code, 0);
  fixed.writeInt16BE(VERSION, 3);
  fixed.writeInt32BE(OPAQUE, 5);
  fixed.writeInt32BE(entries.length, 17);
  return frame(1, Buffer.concat([fixed, entries]), body);
}

function entry(key: string, value: string): Buffer {
  const bytes = Buffer.alloc(6 + Buffer.byteLength(key) + Buffer.byteLength(value));
  const keyBytes = bytes.write(key, 2);
  bytes.writeInt16BE(keyBytes, 0);
  bytes.writeInt32BE(bytes.write(value, 6 + keyBytes), 2 + keyBytes);
  return bytes;
}

function frame(serialization: 0 | 1, header: Buffer, body: Buffer): Buffer {
  const prefix = Buffer.alloc(8);
  prefix.writeInt32BE(4 + header.length + body.length, 0);
  prefix.writeInt32BE((serialization << 24) | header.length, 4);
  return Buffer.concat([prefix, header, body]);
}
