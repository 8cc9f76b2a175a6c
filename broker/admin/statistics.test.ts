import { expect, test } from 'vitest';
import { Turns } from '../../test/fakes/turns.ts';
import { DeliveryCounts } from '../clients/delivery-counts.ts';
import { TimerCounts } from '../send/timers/timer-counts.ts';
import type { StoredTopics } from '../tables/topics/topic.ts';
import { newTopic } from '../tables/topics/topic-config.ts';
import { Topics } from '../tables/topics/topics.ts';
import { type Counted, type Span, Statistics, totals } from './statistics.ts';

/** For each span: the rounds between its samples, and how many such distances it covers. */
const spans: readonly (readonly [Span, every: number, back: number])[] = [
  ['minute', 1, 6],
  ['tenMinutes', 1, 60],
  ['hour', 60, 6],
  ['day', 360, 24],
];

test.each([1, 500])(
  'a rate is the growth since the oldest sample of its span, for a total from round %i on',
  async (firstRound) => {
    const turns = new Turns();
    let round = 0;
    const valueAt = (at: number): number => (at < firstRound ? 0 : at * at);
    const statistics = new Statistics(turns.clock, () =>
      round < firstRound
        ? []
        : [
            { name: 'N', key: 'cluster', value: valueAt(round), isOfBroker: true },
            { name: 'N', key: 'topic@group', value: valueAt(round) },
          ],
    );
    // More than a day, so that each ring is overwritten.
    for (round = 1; round < 10_000; round++) {
      turns.nowMs += 10_000;
      await statistics.sample();
      if (round < firstRound || (round > firstRound + 70 && round % 37 > 0)) continue;
      for (const [span, every, back] of spans) {
        const oldest = Math.max(firstRound - 1, (Math.floor(round / every) - back) * every);
        const sum = valueAt(round) - valueAt(oldest);
        const rate = { sum, perSecond: sum / (10 * (round - oldest)) };
        const keys = span === 'tenMinutes' ? ['cluster'] : ['cluster', 'topic@group'];
        for (const key of keys) expect(statistics.rate('N', key, span), span).toEqual(rate);
      }
      const last = statistics.rate('N', 'cluster', 'tenMinutes', 1);
      expect(last?.sum).toBe(valueAt(round) - valueAt(round - 1));
    }
  },
);

/** Topics with one message each, which the group `g` has read. Each total that is read is work. */
function busyTopics(count: number) {
  const turns = new Turns();
  const topics = new Topics(() => 7, {
    setCleanup() {},
    useBatches() {},
  } as unknown as StoredTopics);
  const delivered = new DeliveryCounts();
  const names = Array.from({ length: count }, (_, at) => `t${at}`);
  for (const name of names) {
    topics.create(newTopic(name, 1)).messagesIn = 1;
    delivered.pulled(name, 'g', { messages: 1, bytes: 1 });
  }
  const ofBroker = { config: { brokerClusterName: 'c' }, sent: { messages: count } };
  const timerCounts = new TimerCounts(() => 7);
  const counted = { ...ofBroker, topics, delivered, timerCounts } as Counted;
  const statistics = new Statistics(turns.clock, function* (key) {
    for (const total of totals(counted, key)) {
      turns.work++;
      yield total;
    }
  });
  return { turns, topics, delivered, names, statistics };
}

test('a total is known before its first sample, without a search of all totals', () => {
  const { turns, topics, statistics } = busyTopics(1000);
  topics.create(newTopic('idle', 1));
  expect(statistics.knows('TOPIC_PUT_NUMS', 't999')).toBe(true);
  expect(statistics.knows('GROUP_GET_SIZE', 't999@g')).toBe(true);
  expect(statistics.knows('BROKER_PUT_NUMS', 'c')).toBe(true);
  expect(statistics.knows('SNDBCK_PUT_NUMS', 't999@g')).toBe(false);
  expect(statistics.knows('TOPIC_PUT_NUMS', 'idle')).toBe(false);
  expect(turns.work).toBeLessThan(50);
});

test('totals are sampled, and forgotten when they are gone, a few in each turn', async () => {
  const { turns, delivered, names, statistics } = busyTopics(1000);
  expect(Math.max(...(await turns.count(() => statistics.sample())))).toBeLessThanOrEqual(500);
  delivered.forgetGroup('g');
  const isKept = (name: string): boolean =>
    statistics.rate('GROUP_GET_NUMS', `${name}@g`, 'minute') !== undefined;
  const kept = [names.length];
  await turns.count(
    () => statistics.sample(),
    () => kept.push(names.filter(isKept).length),
  );
  const forgotten = kept.slice(1).map((count, at) => (kept[at] ?? 0) - count);
  expect(Math.max(...forgotten)).toBeLessThanOrEqual(250);
  expect(kept.at(-1)).toBe(0);
});

test('a deleted topic takes only its own totals and those of its groups with it', async () => {
  const { statistics } = busyTopics(11);
  await statistics.sample();
  statistics.forgetTopic('t1');
  const sums = (topic: string) => [
    statistics.rate('TOPIC_PUT_NUMS', topic, 'minute')?.sum,
    statistics.rate('GROUP_GET_NUMS', `${topic}@g`, 'minute')?.sum,
  ];
  expect(sums('t1')).toEqual([undefined, undefined]);
  expect(sums('t10')).toEqual([1, 1]);
});
