/**
 * What the stored fixtures hold. `make-fixture.ts` writes each row with the servers of a release, and
 * `releases.gate.test.ts` reads it with the present ones.
 */
import assert from 'node:assert/strict';
import { userInfo } from '../../protocol/bodies/mod.ts';
import {
  type brokerRequests,
  type Command,
  clientRequests,
  decodeRecords,
  formatProperty,
  liteQueueOf,
  responseCodes,
} from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { PopClient } from '../simulation/clients/pop-client.ts';
import type { Fields, GroupClient } from '../simulation/life/group-client.ts';
import { begin, endOf, heartbeatOf } from '../simulation/life/transactions.ts';

/** The commit of each released format, oldest first. The first two both had the version 0.1.0. */
export const RELEASES = ['c8a80ed', 'd2f7dcd', 'd94bde4', 'f07f8be0'] as const;
export type Release = (typeof RELEASES)[number];

/** Small files, so that a fixture has several of each kind. */
export const SETTINGS = {
  mappedFileSizeCommitLog: 65_536,
  mappedFileSizeConsumeQueue: 2000,
  maxMessageSize: 16_384,
  maxHashSlotNum: 100,
  maxIndexNum: 400,
};

/** All waiting messages of a fixture are due within this time, and none much earlier. */
export const WAIT_MS = 7_200_000;

interface Content {
  /** The first release that can store it. */
  readonly since: Release;
  readonly write: (client: GroupClient) => Promise<void>;
  /** Throws if something is missing. */
  readonly check?: (client: GroupClient) => Promise<void>;
  /** The same, when `WAIT_MS` have passed. */
  readonly checkLater?: (client: GroupClient) => Promise<void>;
}

const ORDERS = Array.from({ length: 250 }, (_, at) => `order ${at} `.padEnd(400, '.'));
const COMMIT = { consumerGroup: 'billing', topic: 'orders', queueId: 0 };
const POPS = { consumerGroup: 'poppers', topic: 'jobs', invisibleTime: WAIT_MS };

const contents: Readonly<Record<string, Content>> = {
  'messages and their keys': {
    since: 'c8a80ed',
    async write(client) {
      await client.createTopic('orders', '', 3);
      for (const [at, body] of ORDERS.entries()) {
        await send(client, 'orders', body, formatProperty('KEYS', `key-${at}`));
      }
    },
    async check(client) {
      assert.deepEqual(await readAll(client, 'orders'), ORDERS);
      const span = { beginTimestamp: 0, endTimestamp: Number.MAX_SAFE_INTEGER };
      for (const [at, body] of ORDERS.entries()) {
        const query = { topic: 'orders', key: `key-${at}`, maxNum: 8, ...span };
        assert.deepEqual(bodiesOf(await ask(client, 'QUERY_MESSAGE', query)), [body]);
      }
      assert.equal(await client.send('orders', 'one more'), ORDERS.length);
    },
  },
  'topics, groups and offsets': {
    since: 'c8a80ed',
    async write(client) {
      await client.createTopic('deleted');
      await ask(client, 'DELETE_TOPIC_IN_BROKER', { topic: 'deleted' });
      await client.createGroup('billing', { retryMaxTimes: 7 });
      await ask(client, 'UPDATE_CONSUMER_OFFSET', { ...COMMIT, commitOffset: 123 });
    },
    async check(client) {
      const { topicConfigTable } = jsonOf(await ask(client, 'GET_ALL_TOPIC_CONFIG'));
      assert.equal(topicConfigTable.orders.writeQueueNums, 3);
      assert.equal(topicConfigTable.deleted, undefined);
      const group = await ask(client, 'GET_SUBSCRIPTIONGROUP_CONFIG', { group: 'billing' });
      assert.equal(jsonOf(group).retryMaxTimes, 7);
      assert.equal((await ask(client, 'QUERY_CONSUMER_OFFSET', COMMIT)).fields['offset'], '123');
    },
  },
  'a delayed and a timed message': {
    since: 'd2f7dcd',
    async write(client) {
      await client.createTopic('reminders');
      await send(client, 'reminders', 'delayed', formatProperty('DELAY', '18'));
      await send(client, 'reminders', 'timed', formatProperty('TIMER_DELAY_MS', `${WAIT_MS}`));
    },
    async check(client) {
      assert.deepEqual(await readAll(client, 'reminders'), []);
    },
    async checkLater(client) {
      assert.deepEqual((await readAll(client, 'reminders')).toSorted(), ['delayed', 'timed']);
    },
  },
  transactions: {
    since: 'd2f7dcd',
    async write(client) {
      await client.createTopic('payments');
      for (const name of ['committed', 'rolled back', 'undecided']) {
        const half = await begin(client, { producerGroup: 'payers', topic: 'payments' }, name);
        assert(half !== undefined);
        if (name !== 'undecided') await client.call(endOf(half, false));
      }
    },
    async check(client) {
      assert.deepEqual(await readAll(client, 'payments'), ['committed']);
    },
    async checkLater(client) {
      assert.deepEqual(await findCheckedTransactions(client), ['undecided']);
    },
  },
  'popped messages': {
    since: 'd2f7dcd',
    async write(client) {
      await client.createTopic('jobs');
      await client.createGroup('poppers');
      for (const body of ['done', 'open']) await send(client, 'jobs', body);
      const consumer = new PopClient(client.callMaster, POPS);
      const [done, open] = await consumer.pop();
      assert(done !== undefined && open !== undefined);
      assert.equal(await consumer.ack(done), responseCodes.SUCCESS);
    },
    async check(client) {
      assert.deepEqual(await new PopClient(client.callMaster, POPS).texts(), []);
    },
    async checkLater(client) {
      assert.deepEqual(await new PopClient(client.callMaster, POPS).texts(), ['open']);
    },
  },
  'a lite topic': {
    since: 'd94bde4',
    async write(client) {
      await client.createTopic('sessions', '+message.type=LITE');
      await send(client, 'sessions', 'hello', formatProperty('__LITE_TOPIC', 'one'));
    },
    async check(client) {
      const queue = { topic: liteQueueOf('sessions', 'one'), queueId: 0 };
      assert.equal((await ask(client, 'GET_MAX_OFFSET', queue)).fields['offset'], '1');
    },
  },
  'a compacted topic': {
    since: 'd94bde4',
    async write(client) {
      await client.createTopic('prices', '+cleanup.policy=COMPACTION');
      for (const key of ['tea', 'rice']) {
        await send(client, 'prices', key, formatProperty('KEYS', key));
      }
    },
    async check(client) {
      assert.deepEqual(await readAll(client, 'prices'), ['tea', 'rice']);
    },
  },
  'a user': {
    since: 'd94bde4',
    async write(client) {
      const body = userInfo.encode({ password: 'of the shop', userType: 'Super' });
      await ask(client, 'AUTH_CREATE_USER', { username: 'shop' }, body);
    },
    async check(client) {
      const { body } = await ask(client, 'AUTH_GET_USER', { username: 'shop' });
      assert.equal(userInfo.decode(body).userType, 'Super');
    },
  },
};

export function contentsOf(release: Release): Content[] {
  return Object.values(contents).filter(({ since }) => isAtLeast(release, since));
}

/** The first release had no controllers. */
export function hasController(release: Release): boolean {
  return isAtLeast(release, 'd2f7dcd');
}

function isAtLeast(release: Release, other: Release): boolean {
  return RELEASES.indexOf(release) >= RELEASES.indexOf(other);
}

async function ask(
  client: GroupClient,
  name: keyof typeof brokerRequests,
  fields: Fields = {},
  body?: string | Buffer,
): Promise<Command> {
  const answer = await client.attempt(name, fields, body);
  assert(answer !== undefined, `${name} is refused: ${client.refusal?.remark}`);
  return answer;
}

async function send(client: GroupClient, topic: string, body: string, properties = '') {
  const offset = await client.send(topic, body, properties);
  assert(offset !== undefined, `A send to ${topic} is refused: ${client.refusal?.remark}`);
}

/** The bodies in the first queue. */
async function readAll(client: GroupClient, topic: string): Promise<string[]> {
  const bodies: string[] = [];
  for (;;) {
    const answer = await client.pull(topic, bodies.length);
    if (answer?.code === responseCodes.PULL_NOT_FOUND) return bodies;
    assert.equal(answer?.code, responseCodes.SUCCESS, answer?.remark);
    bodies.push(...bodiesOf(answer));
  }
}

/** Joins the group of producers, and collects what the broker asks about in its next rounds. */
async function findCheckedTransactions(client: GroupClient): Promise<string[]> {
  const asked = new Set<string>();
  client.onRequest = ({ code, fields }) => {
    if (code === clientRequests.CHECK_TRANSACTION_STATE.code) asked.add(fields['msgId'] ?? '');
  };
  await ask(client, 'HEART_BEAT', {}, heartbeatOf('payers'));
  await sleep(client.runtime.clock, 70_000);
  return [...asked];
}

function bodiesOf({ body }: Command): string[] {
  return Array.from(decodeRecords(body), (record) => record.body.toString());
}

function jsonOf({ body }: Command) {
  return JSON.parse(body.toString());
}
