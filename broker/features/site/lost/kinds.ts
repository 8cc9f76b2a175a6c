/** The kinds of records in a lost log tail, and which of them are resent. The first match applies. */
import {
  BENCHMARK_TOPIC,
  type DecodedRecord,
  HALF_TOPIC,
  HOLDING_TOPICS,
  isDerivedTopic,
  isSystemTopic,
  PROPERTY,
  type Properties,
  parseProperties,
  SCHEDULE_TOPIC,
  SYS_FLAG,
  TIMER_TOPIC,
  TRACE_TOPIC,
  TRANSACTION_EXPIRED_TOPIC,
} from '../../../../protocol/mod.ts';
import { findRealQueue } from '../../../storing/waiting.ts';

/** System topics with clients' messages. The others hold broker state, such as POP checkpoints. */
const OF_CLIENTS = [BENCHMARK_TOPIC, TRACE_TOPIC];

interface Facts {
  readonly record: DecodedRecord;
  readonly properties: Properties;
  /** The topic in which consumers get the message. */
  readonly topic: string;
  readonly queueId: number;
}

export interface LostRecord extends Facts {
  readonly kind: keyof typeof KINDS;
}

interface Kind {
  /** The pass in which this kind is resent. Recalls are resent before messages, unlike in the log. */
  readonly pass: 'recalls' | 'messages' | 'none';
  readonly fits: (facts: Facts) => boolean;
}

const isIn = (topic: string) => (facts: Facts) => facts.record.topic === topic;

export const KINDS = {
  internal: {
    pass: 'none',
    fits: (it) => (isSystemTopic(it.topic) && !OF_CLIENTS.includes(it.topic)) || isMirror(it),
  },
  // Not resent: the primary has no record that the original was consumed, and delivers it again.
  'retry or dead letter': {
    pass: 'none',
    fits: ({ properties, record, topic }) =>
      isDerivedTopic(topic) &&
      (record.reconsumeTimes > 0 || properties.has(PROPERTY.FIRST_POP_TIME)),
  },
  recall: {
    pass: 'recalls',
    fits: (it) => isIn(TIMER_TOPIC)(it) && it.properties.has(PROPERTY.TIMER_DELETE_UNIQUE_KEY),
  },
  timed: { pass: 'messages', fits: isIn(TIMER_TOPIC) },
  delayed: { pass: 'messages', fits: isIn(SCHEDULE_TOPIC) },
  // Resent only if the tail does not end the transaction; see `TailSurvey`.
  'open transaction': { pass: 'messages', fits: isIn(HALF_TOPIC) },
  'expired transaction': { pass: 'messages', fits: isIn(TRANSACTION_EXPIRED_TOPIC) },
  committed: { pass: 'messages', fits: isCommitted },
  // Resent unless the primary has the original. A message sent by a client can also match this kind.
  'delivered after a delay': { pass: 'messages', fits: hasCopies },
  ordinary: { pass: 'messages', fits: () => true },
} as const satisfies Record<string, Kind>;

const NAMES = Object.keys(KINDS) as LostRecord['kind'][];

export function classify(record: DecodedRecord): LostRecord {
  const properties = parseProperties(record.properties);
  const real = HOLDING_TOPICS.includes(record.topic) ? findRealQueue(properties) : undefined;
  const { name: topic = record.topic, queueId = record.queueId } = real ?? {};
  const facts = { record, properties, topic, queueId };
  return { ...facts, kind: NAMES.find((name) => KINDS[name].fits(facts)) ?? 'ordinary' };
}

/** Whether brokers store the message more than once: while it waits, and when it is delivered. */
export function hasCopies({ properties, topic }: Facts): boolean {
  return properties.get(PROPERTY.REAL_TOPIC) === topic;
}

export function isCommitted({ record }: Facts): boolean {
  return (record.sysFlag & SYS_FLAG.transactionMask) === SYS_FLAG.transactionCommit;
}

/** Whether the record only shows a given-up transaction, whose message is still in the half topic. */
function isMirror({ properties, record }: Facts): boolean {
  const isShown = record.topic === TRANSACTION_EXPIRED_TOPIC;
  return isShown && properties.has(PROPERTY.TRANSACTION_GIVEN_UP_MS);
}
