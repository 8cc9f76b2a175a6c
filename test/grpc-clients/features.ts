/**
 * The features that every client library is tested for. Each starts with its own topic, a producer
 * and a consumer. To show that a message does not arrive, it waits for one that would arrive later.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { INVISIBLE_SECONDS, type Topic, type TopicPlan } from './topic.ts';

export interface Feature extends TopicPlan {
  readonly consumer: 'simple' | 'push' | 'lite-simple' | 'lite-push';
  /** The filter of the consumer. */
  readonly tags?: string;
  readonly run: (topic: Topic) => Promise<void>;
}

const tags = 'red||green';
/** Timers of a broker have a precision of one second. */
const PRECISION_MS = 1000;
/** For so long, the drivers suspend a message. */
const SUSPEND_MS = 2000;
const MESSAGE_GROUPS = ['a', 'b', 'c'];
/**
 * The digit is the priority. A topic has four queues, so 3 and 9 are the same. The library for Node
 * cannot send priority 0.
 */
const BY_PRIORITY = ['b9', 'd3', 'c2', 'f2', 'a1', 'e1'];
const oneRetry = { retryMaxTimes: 1 };

export const features = {
  send: { type: 'NORMAL', consumer: 'simple', run: send },
  order: { type: 'FIFO', consumer: 'simple', run: order },
  delay: { type: 'DELAY', consumer: 'simple', run: delay },
  recall: { type: 'DELAY', consumer: 'simple', run: recall },
  commit: { type: 'TRANSACTION', consumer: 'simple', run: commit },
  rollback: { type: 'TRANSACTION', consumer: 'simple', run: rollback },
  check: { type: 'TRANSACTION', consumer: 'simple', run: check },
  priority: { type: 'PRIORITY', consumer: 'simple', run: priority },
  'simple consumer': { type: 'NORMAL', consumer: 'simple', run: filterAndClose, tags },
  retry: { type: 'NORMAL', consumer: 'simple', run: retry, tags },
  'dead letters': { type: 'NORMAL', consumer: 'simple', run: deadLetters, group: oneRetry },
  'invisible time': { type: 'NORMAL', consumer: 'simple', run: changeInvisibleTime },
  'push consumer': { type: 'NORMAL', consumer: 'push', run: push, tags },
  'push order': { type: 'FIFO', consumer: 'push', run: pushOrder },
  'push priority': { type: 'PRIORITY', consumer: 'push', run: pushPriority },
  'push retry': { type: 'NORMAL', consumer: 'push', run: pushRetry },
  'push dead letters': { type: 'NORMAL', consumer: 'push', run: pushDeadLetters, group: oneRetry },
  'push order dead letters': {
    type: 'FIFO',
    consumer: 'push',
    run: pushOrderDeadLetters,
    group: oneRetry,
  },
  'lite simple': { type: 'LITE', consumer: 'lite-simple', run: liteSimple },
  'lite push': { type: 'LITE', consumer: 'lite-push', run: litePush, group: oneRetry },
  suspend: { type: 'LITE', consumer: 'lite-push', run: suspend },
} as const satisfies Record<string, Feature>;

async function send(topic: Topic): Promise<void> {
  // Larger than the initial window of HTTP/2.
  const large = '0123456789'.repeat(30_000);
  const { id } = await topic.send('small', { tag: 'green' });
  await topic.send(large);
  await topic.consume('small', large);
  expect(topic.deliveries('small')[0]).toMatchObject({
    id,
    attempt: 1,
    tag: 'green',
    keys: 'key',
    colour: 'blue',
  });
}

async function order(topic: Topic): Promise<void> {
  const sent = await sendInGroups(topic);
  await topic.consume(...sent);
  expectOrder(topic, sent);
  // A message that is not acknowledged holds back the next one of its group.
  await topic.send('held', { group: 'a' });
  await topic.until(
    () => topic.has('held'),
    () => topic.receive(),
  );
  await topic.send('next', { group: 'a' });
  await topic.consume('next');
  expect(topic.got.slice(-3).map(({ body }) => body)).toEqual(['held', 'held', 'next']);
}

async function delay(topic: Topic): Promise<void> {
  const due = inSeconds(8);
  await topic.send('late', { due });
  await topic.consume('late');
  expect(topic.got[0]?.atMs).toBeGreaterThanOrEqual(due * 1000 - PRECISION_MS);
}

async function recall(topic: Topic): Promise<void> {
  const due = inSeconds(20);
  await topic.run('recall', (await topic.send('recalled', { due })).recallHandle);
  await topic.send('kept', { due: due + 3 });
  await topic.consume('kept');
  expect(topic.bodies).toEqual(['kept']);
}

/** The checker of a driver does not know this message, so only the commit can deliver it. */
async function commit(topic: Topic): Promise<void> {
  await topic.run('begin', 'committed');
  await Promise.all([
    topic.consume('committed'),
    sleep(2000).then(() => {
      expect(topic.bodies).toEqual([]);
      return topic.run('commit');
    }),
  ]);
}

async function rollback(topic: Topic): Promise<void> {
  await topic.run('begin', 'rolled-back');
  await topic.run('rollback');
  await topic.run('begin', 'check-commit');
  await topic.consume('check-commit');
  expect(topic.bodies).toEqual(['check-commit']);
  // If the rollback had not reached the broker, the broker would have asked.
  expect(topic.checked.map(({ body }) => body)).not.toContain('rolled-back');
}

async function check(topic: Topic): Promise<void> {
  await topic.run('begin', 'check-rollback');
  await topic.until(() => topic.checked.length > 0);
  expect(topic.checked[0]).toMatchObject({ body: 'check-rollback', keys: 'key', colour: 'blue' });
  await topic.run('begin', 'check-commit');
  await topic.consume('check-commit');
  expect(topic.bodies).toEqual(['check-commit']);
}

async function priority(topic: Topic): Promise<void> {
  await sendWithPriorities(topic);
  await topic.consume(...BY_PRIORITY);
  expect(topic.bodies).toEqual(BY_PRIORITY);
}

async function filterAndClose(topic: Topic): Promise<void> {
  const wanted = await sendWithTags(topic);
  await topic.consume(...wanted);
  expect(await topic.receive()).toEqual([]);
  expect(topic.bodies.toSorted()).toEqual(wanted.toSorted());
  await topic.run('close');
}

async function retry(topic: Topic): Promise<void> {
  await topic.send('acknowledged');
  await topic.until(
    () => topic.has('acknowledged'),
    () => topic.receive(),
  );
  await topic.run('ack', 'acknowledged');
  const sentMs = Date.now();
  const { id } = await topic.send('left');
  await topic.until(
    () => topic.attempts('left').includes(2),
    () => topic.receive(INVISIBLE_SECONDS + 3),
  );
  const again = topic.deliveries('left').find(({ attempt }) => attempt === 2);
  expect(again).toMatchObject({ id, tag: 'red', keys: 'key', colour: 'blue' });
  expect(again?.atMs).toBeGreaterThan(sentMs + INVISIBLE_SECONDS * 1000);
  expect(topic.attempts('acknowledged')).toEqual([1]);
}

async function deadLetters(topic: Topic): Promise<void> {
  await topic.send('fail');
  await topic.until(
    () => hasDeadLetter(topic),
    () => topic.receive(),
  );
  expect(topic.attempts('fail')).toEqual([1, 2]);
}

async function changeInvisibleTime(topic: Topic): Promise<void> {
  const change = async (body: string, fromSeconds: number, toSeconds: number): Promise<void> => {
    await topic.send(body);
    await topic.until(
      () => topic.has(body),
      () => topic.receive(fromSeconds),
    );
    await topic.run('change', body, toSeconds);
  };
  await change('longer', INVISIBLE_SECONDS, 3600);
  // This acknowledgement works only with the new receipt handle.
  await change('acknowledged', 3600, INVISIBLE_SECONDS);
  await topic.run('ack', 'acknowledged');
  await change('shorter', 3600, INVISIBLE_SECONDS + 3);
  await topic.until(
    () => topic.attempts('shorter').includes(2),
    () => topic.receive(),
  );
  expect(topic.got.map(({ body }) => body)).toEqual([
    'longer',
    'acknowledged',
    'shorter',
    'shorter',
  ]);
}

async function push(topic: Topic): Promise<void> {
  const wanted = await sendWithTags(topic);
  await topic.until(() => topic.has(...wanted));
  expect(topic.bodies.toSorted()).toEqual(wanted.toSorted());
}

async function pushOrder(topic: Topic): Promise<void> {
  const sent = await sendInGroups(topic);
  await topic.until(() => topic.has(...sent));
  expectOrder(topic, sent);
}

/** The consumer runs already and has several threads, so only the retry is checked, not the order. */
async function pushPriority(topic: Topic): Promise<void> {
  await sendWithPriorities(topic);
  await topic.run('prioritise', 'fail-once', 2);
  await topic.until(() => topic.has(...BY_PRIORITY) && topic.attempts('fail-once').includes(2));
}

async function pushRetry(topic: Topic): Promise<void> {
  const { id } = await topic.send('fail-once');
  await topic.until(() => topic.got.length >= 2);
  expect(topic.got).toMatchObject([1, 2].map((attempt) => ({ id, attempt })));
}

async function pushDeadLetters(topic: Topic): Promise<void> {
  await topic.send('fail');
  await topic.until(() => hasDeadLetter(topic));
  expect(topic.attempts('fail')).toEqual([1, 2]);
}

/** Here the library retries by itself, and then asks the proxy to move the message. */
async function pushOrderDeadLetters(topic: Topic): Promise<void> {
  await topic.send('fail', { group: 'a' });
  await topic.until(() => hasDeadLetter(topic));
  await topic.send('next', { group: 'a' });
  await topic.until(() => topic.has('next'));
  expect(topic.attempts('fail')).toHaveLength(2);
  expect(await topic.deadLetters()).toEqual(['fail']);
}

async function liteSimple(topic: Topic): Promise<void> {
  const sent = await sendToLiteTopics(topic);
  await topic.consume(...sent);
  expectOrder(topic, sent);
  // A message that is not acknowledged holds back its own lite topic, and no other.
  await topic.run('send-lite', 'held', 'a');
  await topic.until(
    () => topic.has('held'),
    () => topic.receive(3600),
  );
  await topic.run('send-lite', 'next', 'a');
  await topic.run('send-lite', 'beside', 'b');
  await topic.consume('beside');
  await topic.run('ack', 'held');
  await topic.consume('next');
  expect(topic.got.slice(sent.length).map(({ body }) => body)).toEqual(['held', 'beside', 'next']);
}

async function litePush(topic: Topic): Promise<void> {
  const sent = await sendToLiteTopics(topic);
  await topic.until(() => topic.has(...sent));
  expectOrder(topic, sent);
  await topic.run('unsubscribe', 'b');
  await topic.run('send-lite', 'unsubscribed', 'b');
  await topic.run('send-lite', 'fail', 'a');
  await topic.run('send-lite', 'next', 'a');
  await topic.until(async () => topic.has('next') && (await hasDeadLetter(topic)));
  expect(topic.got.slice(sent.length).map(({ body }) => body)).toEqual(['fail', 'fail', 'next']);
}

/** The pause costs no attempt, and holds back the messages after it. */
async function suspend(topic: Topic): Promise<void> {
  await topic.run('send-lite', 'suspend-once', 'a');
  await topic.run('send-lite', 'next', 'a');
  await topic.run('subscribe', 'a');
  await topic.until(() => topic.has('next'));
  const bodies = ['suspend-once', 'suspend-once', 'next'];
  expect(topic.got).toMatchObject(bodies.map((body) => ({ body, attempt: 1 })));
  const [first, second] = topic.got.map(({ atMs }) => atMs);
  expect(Number(second) - Number(first)).toBeGreaterThan(SUSPEND_MS / 2);
}

/** Returns the bodies for the lite topics that the consumer subscribes to. */
async function sendToLiteTopics(topic: Topic): Promise<string[]> {
  for (const name of MESSAGE_GROUPS) await topic.run('subscribe', name);
  await topic.run('send-lite', 'unwanted', 'other');
  const sent = [];
  for (let number = 0; number < 10; number++) {
    for (const name of MESSAGE_GROUPS) {
      await topic.run('send-lite', `${name}${number}`, name);
      sent.push(`${name}${number}`);
    }
  }
  return sent;
}

/** Returns the bodies that pass the filter. */
async function sendWithTags(topic: Topic): Promise<string[]> {
  const sent = [];
  for (let number = 0; number < 10; number++) {
    for (const tag of ['grey', 'red', 'green']) {
      await topic.send(`${tag}${number}`, { tag });
      if (tag !== 'grey') sent.push(`${tag}${number}`);
    }
  }
  return sent;
}

async function sendWithPriorities(topic: Topic): Promise<void> {
  for (const body of BY_PRIORITY.toSorted()) await topic.run('prioritise', body, body.slice(1));
}

async function sendInGroups(topic: Topic): Promise<string[]> {
  const sent = [];
  for (let number = 0; number < 15; number++) {
    for (const group of MESSAGE_GROUPS) {
      await topic.send(`${group}${number}`, { group });
      sent.push(`${group}${number}`);
    }
  }
  return sent;
}

function expectOrder(topic: Topic, sent: readonly string[]): void {
  for (const group of MESSAGE_GROUPS) {
    const got = topic.got.filter((delivery) => delivery.group === group).map(({ body }) => body);
    expect([...new Set(got)]).toEqual(sent.filter((body) => body.startsWith(group)));
  }
}

async function hasDeadLetter(topic: Topic): Promise<boolean> {
  return (await topic.deadLetters()).includes('fail');
}

function inSeconds(seconds: number): number {
  return Math.ceil(Date.now() / 1000) + seconds;
}
