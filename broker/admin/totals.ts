/** All totals that rates are computed from. */

import type { Delivered, DeliveryCounts } from '../clients/delivery-counts.ts';
import type { BrokerConfig } from '../config.ts';
import type { TimerCounts } from '../send/timers/timer-counts.ts';
import type { SendCounts } from '../storing/send-counts.ts';
import type { Topic } from '../tables/topics/topic.ts';
import type { Topics } from '../tables/topics/topics.ts';
import type { Total } from './statistics.ts';

export interface Counted {
  readonly config: BrokerConfig;
  readonly topics: Topics;
  readonly sent: SendCounts;
  readonly delivered: DeliveryCounts;
  readonly timerCounts: TimerCounts;
}

/** If `key` is given, yields only the totals of the broker and the totals with this key. */
export function* totals(counted: Counted, key?: string): Generator<Total> {
  const { topics, delivered } = counted;
  yield* totalsOfBroker(counted);
  if (key === undefined) {
    for (const topic of topics.all()) if (topic.messagesIn !== 0) yield* totalsOfTopic(topic);
    for (const pair of delivered.all()) yield* totalsOfGroup(pair);
    return;
  }
  const topic = topics.find(key);
  if (topic !== undefined && topic.messagesIn !== 0) yield* totalsOfTopic(topic);
  const at = key.indexOf('@');
  const pair = at < 0 ? undefined : delivered.find(key.slice(0, at), key.slice(at + 1));
  if (pair !== undefined) yield* totalsOfGroup(pair);
}

function totalsOfBroker({ config, sent, delivered, timerCounts }: Counted): Total[] {
  let arrived = 0;
  let left = 0;
  for (const [, count] of timerCounts.all()) {
    arrived += count.arrived;
    left += count.delivered;
  }
  const values = {
    BROKER_PUT_NUMS: sent.messages,
    BROKER_GET_NUMS: delivered.messages,
    BROKER_FOUND: delivered.found,
    BROKER_MISSED: delivered.missed,
    BROKER_PULLS: delivered.found + delivered.missed,
    TIMER_ENQUEUED: arrived,
    TIMER_DEQUEUED: left,
  };
  const key = config.brokerClusterName;
  return Object.entries(values).map(([name, value]) => ({ name, key, value, isOfBroker: true }));
}

function* totalsOfTopic({ name, messagesIn, bytesIn }: Topic): Generator<Total> {
  yield { name: 'TOPIC_PUT_NUMS', key: name, value: messagesIn };
  yield { name: 'TOPIC_PUT_SIZE', key: name, value: bytesIn };
}

function* totalsOfGroup(pair: Delivered): Generator<Total> {
  const { topic, group, messages, bytes, sentBack } = pair;
  const key = `${topic}@${group}`;
  yield { name: 'GROUP_GET_NUMS', key, value: messages };
  yield { name: 'GROUP_GET_SIZE', key, value: bytes };
  if (sentBack > 0) yield { name: 'SNDBCK_PUT_NUMS', key, value: sentBack };
}
