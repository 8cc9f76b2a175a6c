/** Prepares topics and groups on a broker, and reads the offsets with which totals are checked. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Answer, type Call, Wire } from '../processes/wire.ts';
import {
  ADMIN,
  APPLICATION,
  BENCH_GROUP,
  BENCH_QUEUES,
  BENCH_TOPIC,
  signedFields,
} from './frames.ts';
import { SUBJECTS } from './sides/sign-in.ts';

const QUERY_CONSUMER_OFFSET = 14;
const UPDATE_CONSUMER_OFFSET = 15;
const UPDATE_AND_CREATE_TOPIC_LIST = 18;
const GET_MAX_OFFSET = 30;
const HEART_BEAT = 34;
const UPDATE_AND_CREATE_SUBSCRIPTIONGROUP = 200;
const GET_REPLICA_INFO = 1004;
const AUTH_CREATE_USER = 3001;
const AUTH_CREATE_ACL = 3006;
/** The Java broker writes all its topics after each request, so each request creates many. */
const TOPICS_AT_A_TIME = 2500;
const SYNC_MS_MAX = 240_000;

/** An open broker ignores the signature. */
function ask(wire: Wire, { code, fields = {}, body }: Call): Promise<Answer> {
  return wire.success({ code, fields: signedFields(ADMIN, fields, body), ...(body && { body }) });
}

/** Creates the user that may send to the topic and consume it, and do nothing else. */
export async function makeApplicationUser(address: string): Promise<void> {
  using wire = await Wire.connect(address);
  const { username } = APPLICATION;
  const user = Buffer.from(JSON.stringify({ ...APPLICATION, ...SUBJECTS, userType: 'Normal' }));
  await ask(wire, { code: AUTH_CREATE_USER, fields: { username }, body: user });
  const subject = `User:${username}`;
  const entries = [
    { resource: `Topic:${BENCH_TOPIC}`, actions: ['Pub', 'Sub'], decision: 'Allow' },
    { resource: `Group:${BENCH_GROUP}`, actions: ['Sub'], decision: 'Allow' },
  ];
  const acl = Buffer.from(
    JSON.stringify({ subject, policies: [{ policyType: 'Custom', entries }] }),
  );
  await ask(wire, { code: AUTH_CREATE_ACL, fields: { subject }, body: acl });
}

/** Creates topics with as many queues as all loads use. */
export async function makeTopics(address: string, names: readonly string[]): Promise<void> {
  using wire = await Wire.connect(address, 60_000);
  for (let first = 0; first < names.length; first += TOPICS_AT_A_TIME) {
    const topicConfigList = names.slice(first, first + TOPICS_AT_A_TIME).map((topicName) => ({
      topicName,
      readQueueNums: BENCH_QUEUES,
      writeQueueNums: BENCH_QUEUES,
      perm: 6,
      topicFilterType: 'SINGLE_TAG',
      topicSysFlag: 0,
      order: false,
      attributes: {},
    }));
    const body = Buffer.from(JSON.stringify({ topicConfigList }));
    await ask(wire, { code: UPDATE_AND_CREATE_TOPIC_LIST, body });
  }
}

let groupCount = 0;

/**
 * Creates a consumer group that has the newest messages still to read, `backlog` of them and at most
 * `messagesMax`. `skipped` is the sum of its offsets.
 */
export async function makeRecentGroup(address: string, messagesMax: number) {
  const group = `recent-${++groupCount}`;
  using wire = await Wire.connect(address);
  const body = Buffer.from(JSON.stringify({ groupName: group }));
  await wire.success({ code: UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, body });
  let [skipped, backlog] = [0, 0];
  for (const [queueId, stored] of (await storedByQueue(address)).entries()) {
    const commitOffset = Math.max(0, stored - Math.floor(messagesMax / BENCH_QUEUES));
    const fields = { consumerGroup: group, topic: BENCH_TOPIC, queueId, commitOffset };
    await wire.success({ code: UPDATE_CONSUMER_OFFSET, fields });
    skipped += commitOffset;
    backlog += stored - commitOffset;
  }
  return { group, skipped, backlog };
}

/** The number of messages in each queue of the topic. */
export function storedByQueue(address: string): Promise<number[]> {
  return readOffsets(address, GET_MAX_OFFSET);
}

export async function storedCount(address: string): Promise<number> {
  return (await storedByQueue(address)).reduce((a, b) => a + b);
}

/** The number of messages in the first queue; 0 if the broker does not know it yet. */
export async function storedInFirstQueue(wire: Wire): Promise<number> {
  const fields = { topic: BENCH_TOPIC, queueId: 0 };
  return Number((await wire.call({ code: GET_MAX_OFFSET, fields })).fields['offset'] ?? 0);
}

/** The address of the master, once the controller has so many replicas in sync. */
export async function waitForMaster(controller: string, inSync: number): Promise<string> {
  using wire = await Wire.connect(controller, 60_000);
  const fields = signedFields(ADMIN, { brokerName: 'broker-a' });
  for (const deadline = performance.now() + SYNC_MS_MAX; ; await sleep(100)) {
    const answer = await wire.call({ code: GET_REPLICA_INFO, fields });
    const { syncStateSet = [] } = JSON.parse(answer.code === 0 ? answer.body.toString() : '{}') as {
      syncStateSet?: number[];
    };
    const address = answer.fields['masterAddress'];
    if (syncStateSet.length === inSync && address !== undefined) return address;
    if (performance.now() < deadline) continue;
    throw new Error(
      `Expected ${inSync} replicas in sync, not ${syncStateSet.length}: ${answer.remark}`,
    );
  }
}

/** The sum of the offsets up to which the broker has given messages to a POP group. */
export async function consumedCount(address: string, consumerGroup: string): Promise<number> {
  const offsets = await readOffsets(address, QUERY_CONSUMER_OFFSET, { consumerGroup });
  return offsets.reduce((a, b) => a + b);
}

async function readOffsets(address: string, code: number, more = {}): Promise<number[]> {
  using wire = await Wire.connect(address);
  const offsets: number[] = [];
  for (let queueId = 0; queueId < BENCH_QUEUES; queueId++) {
    const answer = await ask(wire, { code, fields: { topic: BENCH_TOPIC, queueId, ...more } });
    offsets.push(Number(answer.fields['offset']));
  }
  return offsets;
}

/** Makes the connection a member of each group, subscribed to the topic of the same name. */
export async function joinGroups(wire: Wire, names: readonly string[]): Promise<void> {
  const consumerDataSet = names.map((name) => ({
    groupName: name,
    consumeType: 'CONSUME_PASSIVELY',
    messageModel: 'CLUSTERING',
    subscriptionDataSet: [{ topic: name, subString: '*' }],
  }));
  const body = Buffer.from(JSON.stringify({ clientID: 'bench', consumerDataSet }));
  await wire.success({ code: HEART_BEAT, body });
}
