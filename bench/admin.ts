/** Prepares topics and groups on a broker, and reads the offsets with which totals are checked. */
import { type Answer, type Call, Wire } from '../test/processes/wire.ts';
import { ADMIN, BENCH_QUEUES, BENCH_TOPIC, PRODUCER, signedFields } from './frames.ts';

const QUERY_CONSUMER_OFFSET = 14;
const UPDATE_CONSUMER_OFFSET = 15;
const UPDATE_AND_CREATE_TOPIC_LIST = 18;
const GET_MAX_OFFSET = 30;
const HEART_BEAT = 34;
const UPDATE_AND_CREATE_SUBSCRIPTIONGROUP = 200;
const AUTH_CREATE_USER = 3001;
const AUTH_CREATE_ACL = 3006;
/** The Java broker writes all its topics after each request, so each request creates many. */
const TOPICS_AT_A_TIME = 2500;

/** An open broker ignores the signature. */
function ask(wire: Wire, { code, fields = {}, body }: Call): Promise<Answer> {
  return wire.success({ code, fields: signedFields(ADMIN, fields, body), ...(body && { body }) });
}

/** Creates the user that may send to the topic, and do nothing else. */
export async function makeProducer(address: string): Promise<void> {
  using wire = await Wire.connect(address);
  const { username } = PRODUCER;
  const user = Buffer.from(JSON.stringify({ ...PRODUCER, userType: 'Normal' }));
  await ask(wire, { code: AUTH_CREATE_USER, fields: { username }, body: user });
  const subject = `User:${username}`;
  const entries = [{ resource: `Topic:${BENCH_TOPIC}`, actions: ['Pub'], decision: 'Allow' }];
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

/** Creates a consumer group that starts with the oldest message of each queue. */
export async function makeGroup(address: string, groupName: string): Promise<void> {
  using wire = await Wire.connect(address);
  const body = Buffer.from(JSON.stringify({ groupName }));
  await wire.success({ code: UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, body });
  for (let queueId = 0; queueId < BENCH_QUEUES; queueId++) {
    const fields = { consumerGroup: groupName, topic: BENCH_TOPIC, queueId, commitOffset: 0 };
    await wire.success({ code: UPDATE_CONSUMER_OFFSET, fields });
  }
}

/** The number of messages in each queue of the topic. */
export function storedByQueue(address: string): Promise<number[]> {
  return readOffsets(address, GET_MAX_OFFSET);
}

export async function storedCount(address: string): Promise<number> {
  return (await storedByQueue(address)).reduce((a, b) => a + b);
}

/** The number of messages that the broker has given to a POP group. */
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
