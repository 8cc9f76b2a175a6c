/**
 * The possible values of a field, both usual and odd ones. They depend on the field's type in the
 * request tables, unless this file has values for its name.
 */
import * as fc from 'fast-check';
import type { HeaderCodec } from '../../../protocol/mod.ts';
import { LAST_MESSAGE_ID, LAST_MESSAGE_OFFSET, PREFIX_BYTES } from './steps.ts';

type HeaderRow = HeaderCodec<unknown>['rows'][number];

export interface Values<T = string> {
  /** The simplest value first, because counterexamples shrink to it. */
  readonly usual: readonly T[];
  readonly odd: readonly T[];
  /** Never left out: a missing value would damage a Java server for all other sequences. */
  readonly isAlwaysThere?: boolean;
}

/** Values of a required field; rarely undefined, which leaves the field out. */
export function mostly<T>({ usual, odd, isAlwaysThere }: Values<T>): fc.Arbitrary<T | undefined> {
  return weighted([
    [60, usual],
    [1, isAlwaysThere === true ? [] : [undefined]],
    [4, odd],
  ]);
}

/** Values of an optional field; mostly undefined, which leaves the field out. */
export function seldom<T>({ usual, odd, isAlwaysThere }: Values<T>): fc.Arbitrary<T | undefined> {
  return weighted([
    [60, isAlwaysThere === true ? [] : [undefined]],
    [12, usual],
    [3, odd],
  ]);
}

function weighted<T>(choices: readonly (readonly [number, readonly T[]])[]): fc.Arbitrary<T> {
  const possible = choices.filter(([, values]) => values.length > 0);
  return fc.oneof(
    { withCrossShrink: true },
    ...possible.map(([weight, values]) => ({ weight, arbitrary: fc.constantFrom(...values) })),
  );
}

/** A name with this many characters. */
export function long(characters: number): string {
  return `~${'n'.repeat(characters - PREFIX_BYTES)}`;
}

const oddNames = [
  '',
  ' ',
  '~nobody',
  ...[120, 121, 127, 128, 255, 256].map(long),
  '~a.b',
  '~a b',
  '~a/b',
  '~ä',
  '~日本',
  '%RETRY%~g1',
  '%DLQ%~g1',
  'rmq_sys_~x',
];
const oddInts: readonly string[] = [
  '',
  '0',
  '-1',
  '1.5',
  'x',
  ' 1',
  '+1',
  '2147483647',
  '2147483648',
  '-2147483648',
  '-2147483649',
];
export const oddLongs: readonly string[] = [
  ...oddInts,
  '9007199254740991',
  '9007199254740993',
  '9223372036854775807',
  '9223372036854775808',
  '-9223372036854775808',
  '-9223372036854775809',
];

/** Values by the field's type, as the request tables describe it. */
const byType: Readonly<Record<string, Values>> = {
  text: { usual: ['~text'], odd: ['', ' ', 'ä日', '{}', 'a,b'] },
  'true or false': { usual: ['true', 'false'], odd: ['TRUE', 'yes', '1'] },
  'LOWER or UPPER': { usual: ['LOWER', 'UPPER'], odd: ['', 'upper', 'MIDDLE'] },
  'a whole number of 32 bits': { usual: ['0', '1'], odd: oddInts },
  'a whole number of 64 bits': { usual: ['0', '1', '2'], odd: oddLongs },
};

export const topics: Values = { usual: ['~t1', '~t1', '~t2'], odd: oddNames };
export const groups: Values = { usual: ['~g1', '~g1', '~g2'], odd: oddNames };
export const clients: Values = { usual: ['~c1', '~c2'], odd: ['', '~nobody'] };
/** Limited: a topic gets as many queues as requested, and some requests check each of them. */
const queueCounts: Values = { usual: ['2', '1', '4'], odd: ['', '0', '-1', 'x', '1.5', '17'] };
const times: Values = { usual: ['0', '1700000000000', '4000000000000'], odd: oddLongs };
const brokerIds: Values = { usual: ['0', '1'], odd: oddInts };

const brokerNames: Values = { usual: ['~b1', '~b2'], odd: ['', '~b 1'] };
const clusters: Values = { usual: ['~k1', '~k2'], odd: ['', '~k 1'] };

const byName: Readonly<Record<string, Values>> = {
  attributes: {
    usual: ['+message.type=PRIORITY', '+message.type=LITE,+lite.topic.expiration=60', '~text'],
    odd: ['', ' ', 'a,b', '+lite.topic.expiration=-2', '+lite.topic.expiration=43201'],
  },
  beginTimestamp: times,
  bornTimestamp: times,
  // The Java broker refuses a request from the past, and takes 0 for now only in a pop.
  bornTime: { usual: ['4000000000000'], odd: ['x'], isAlwaysThere: true },
  brokerAddr: { usual: ['~a1', '~a2'], odd: [''] },
  brokerId: brokerIds,
  brokerName: brokerNames,
  clientAddr: clients,
  clientID: clients,
  clientId: clients,
  cluster: clusters,
  clusterName: clusters,
  // Gantry ignores this field and checks the bytes.
  compressed: { usual: ['false'], odd: ['', 'x'] },
  defaultTopic: { usual: ['TBW102'], odd: oddNames },
  defaultTopicQueueNums: queueCounts,
  endTimestamp: { usual: ['4000000000000', '0'], odd: oddLongs },
  exp: { usual: ['*', 'red', 'green'], odd: ['', '||'] },
  expType: { usual: ['TAG'], odd: [''] },
  extraInfo: { usual: ['0 4000 60000 0 0 broker-a 0 0'], odd: ['', 'x'] },
  // Long enough that no message comes again during a sequence.
  invisibleTime: { usual: ['3600000'], odd: ['', 'x'] },
  pollTime: { usual: ['0'], odd: ['', 'x', '-1'] },
  expressionType: { usual: ['TAG'], odd: ['', 'tag', 'SQL92', 'x'] },
  // A broker is removed if it is silent for longer than this.
  heartbeatTimeoutMillis: { usual: ['3600000'], odd: ['', 'x'] },
  heartbeatTimeoutMills: { usual: ['3600000'], odd: ['', 'x'] },
  // Only Gantry reads it.
  hasSubscribed: { usual: ['false'], odd: [] },
  // Java would delete the offsets of existing groups.
  filterGroups: { usual: ['~nobody'], odd: [''] },
  E_T: { usual: ['F', 'R'], odd: ['', 'f'], isAlwaysThere: true },
  indexType: { usual: ['K', 'U', 'T'], odd: ['', 'x'] },
  // Java reads it only with an index in RocksDB.
  lastKey: { usual: [''], odd: ['x'] },
  key: { usual: ['~t1', '~key'], odd: ['', '~ '] },
  liteTopic: { usual: ['~l1', '~l1', '~l2'], odd: ['', '~l 1'] },
  maxCount: { usual: ['1000', '1'], odd: oddInts },
  maxMsgNum: { usual: ['32', '1'], odd: oddInts },
  maxMsgNums: { usual: ['32', '1'], odd: oddInts },
  maxNum: { usual: ['32', '1'], odd: oddInts },
  msgId: { usual: [LAST_MESSAGE_ID], odd: ['', '~text', 'x'] },
  namespace: { usual: ['~n1', 'ORDER_TOPIC_CONFIG'], odd: ['~n 1'] },
  perm: { usual: ['6', '4', '2'], odd: [...oddInts, '7', '8', '16'] },
  producerGroup: groups,
  properties: {
    usual: ['', 'KEYS\u0001~key\u0002TAGS\u0001red\u0002', 'UNIQ_KEY\u0001~key\u0002'],
    odd: ['~text', '\u0001', '\u0002', 'a\u0001', 'KEYS\u0001~key', 'WAIT\u0001false\u0002'],
  },
  readQueueNums: queueCounts,
  // Other numbers mean a proxy, whose pulls Java sometimes does not answer.
  requestSource: { usual: ['-1'], odd: ['x'] },
  statsKey: { usual: ['~t1'], odd: [''] },
  statsName: { usual: ['TOPIC_PUT_NUMS'], odd: ['', 'x'] },
  subscription: { usual: ['*', 'red', 'red || green'], odd: ['', ' ', '||', 'ä'] },
  // Java only answers a waiting pull at its next check, after five seconds.
  suspendTimeoutMillis: { usual: ['0', '1'], odd: ['', 'x', '-1', '1000'] },
  timestamp: times,
  topK: { usual: ['10', '1'], odd: ['', 'x', '0', '-1'], isAlwaysThere: true },
  topicFilterType: { usual: ['SINGLE_TAG', 'MULTI_TAG'], odd: ['', 'single_tag', 'NO_TAG', '0'] },
  writeQueueNums: queueCounts,
};

/** Values for names that have another meaning in these requests. */
const byRequest: Readonly<Record<string, Readonly<Record<string, Values>>>> = {
  REGISTER_BROKER: {
    brokerName: { usual: ['~b1', '~b2'], odd: ['~b 1'], isAlwaysThere: true },
    clusterName: { usual: ['~k1', '~k2'], odd: ['~k 1'], isAlwaysThere: true },
  },
  UPDATE_AND_CREATE_STATIC_TOPIC: { topic: { usual: ['~t1'], odd: [], isAlwaysThere: true } },
  QUERY_MESSAGE: { key: { usual: ['~key', 'red', '~t1'], odd: ['', '~ '] } },
  // Without this field, Java stores the batch as one message.
  SEND_BATCH_MESSAGE: { batch: { usual: ['true'], odd: [], isAlwaysThere: true } },
  // A blank name would be shared by all sequences.
  REGISTER_TOPIC_IN_NAMESRV: { topic: { usual: topics.usual, odd: ['~a b'] } },
  CONSUMER_SEND_MSG_BACK: {
    offset: { usual: [LAST_MESSAGE_OFFSET], odd: oddLongs },
    // Only Gantry reads it in this request.
    suspend: { usual: ['false'], odd: [] },
  },
  VIEW_MESSAGE_BY_ID: { offset: { usual: [LAST_MESSAGE_OFFSET], odd: oddLongs } },
};

/** Only Gantry's servers send these, and RocketMQ ignores them. */
const OF_GANTRY = new Set([
  'primaryAddr',
  'withGeneration',
  'isPrimaryGuessed',
  'isCopy',
  'siteName',
  'otherSiteAddr',
  'otherSiteGroups',
  'endsTable',
  'nextGroups',
  'withAges',
  'setFirstIfReading',
  'asksOrder',
  'startMs',
  'clusterChange',
  'clusterVersion',
  'clusterPlace',
  'clusterAskedMs',
  'followsGroup',
  'asksRemoved',
  'asksStale',
  'error',
  'keyedMax',
  'allowsReorder',
]);

function valuesOf(request: string, { name, field }: HeaderRow): Values {
  const named = { topic: topics, group: groups };
  const values =
    byRequest[request]?.[name] ??
    (field.resource ? named[field.resource] : (byName[name] ?? byType[field.expected]));
  if (values === undefined) throw new Error(`No values for field "${name}": ${field.expected}`);
  return values;
}

/** The fields of a request as sent; with `isUsual`, only values that most clients send. */
export function fieldsOf(
  request: string,
  rows: readonly HeaderRow[],
  isUsual = false,
): fc.Arbitrary<Record<string, string>> {
  const shared = rows.filter(({ name }) => !OF_GANTRY.has(name));
  const members = shared.map((row) => {
    const all = valuesOf(request, row);
    const values = isUsual ? { usual: all.usual, odd: [] } : all;
    if (!row.field.required) return [row.key, seldom(values)] as const;
    return [row.key, mostly(isUsual ? { ...values, isAlwaysThere: true } : values)] as const;
  });
  return fc.record(Object.fromEntries(members)).map(present).map(readingAll);
}

/** Swaps fewer read than write queues. Gantry reads them all, so all later answers would differ. */
export function readingAll<T extends { readQueueNums?: unknown; writeQueueNums?: unknown }>(
  topic: T,
): T {
  const { readQueueNums: read, writeQueueNums: write } = topic;
  if (!(Number(read) < Number(write))) return topic;
  return { ...topic, readQueueNums: write, writeQueueNums: read };
}

/** The fields that a request must have, each with its simplest value, and then the `changes`. */
export function simplestFields(
  request: string,
  rows: readonly HeaderRow[],
  changes: Readonly<Record<string, string | undefined>>,
): Record<string, string> {
  const members = rows
    .filter(({ name }) => !OF_GANTRY.has(name))
    .map((row) => {
      const { usual, isAlwaysThere } = valuesOf(request, row);
      return [row.key, row.field.required || isAlwaysThere === true ? usual[0] : undefined];
    });
  return present({ ...Object.fromEntries(members), ...changes });
}

function present(fields: Readonly<Record<string, string | undefined>>): Record<string, string> {
  const entries = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as Record<string, string>;
}
