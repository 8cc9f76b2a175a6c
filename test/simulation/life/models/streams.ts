/** The kinds of messages that `MessageModel` sends and pulls, one row each. */
import {
  decodeRecords,
  encodeBatch,
  formatProperty,
  responseCodes,
  retryTopic,
} from '../../../../protocol/mod.ts';
import { mappingOf } from '../../clients/special-topics.ts';
import { type GroupClient, pullOf, READERS, topicOf } from '../group-client.ts';
import type { QueueModel } from './queue-model.ts';

export interface Stream {
  readonly topic: string;
  readonly attributes?: string;
  /** Creates what it needs, if a usual topic is not enough. */
  readonly create?: (client: GroupClient) => Promise<void>;
  /** Where its messages come, if not in their topic. */
  readonly readTopic?: string;
  /** The longest usual pause of its producer and of its consumer. */
  readonly pauseMs: number;
  /** Its messages stay longer than any life. */
  readonly isKept?: boolean;
  /** Sends one or more messages, and tells `queue` of those that are acknowledged. */
  readonly send: (client: GroupClient, name: string, queue: QueueModel) => Promise<boolean>;
}

interface Wait {
  readonly delayMs: number;
  readonly property: string;
}

const LIGHT_QUEUE = '%LMQ%room';
/** The only delay level of these brokers. */
const LEVEL_MS = 1000;

export const streams = {
  plain: { ...placed('orders'), pauseMs: 60 },
  kept: { ...placed('audits'), attributes: '+retention.hours=720', isKept: true },
  archived: placed('archive'),
  light: {
    ...placed('rooms', formatProperty('INNER_MULTI_DISPATCH', LIGHT_QUEUE)),
    readTopic: LIGHT_QUEUE,
  },
  'batch queue': { ...placed('bundles'), create: createBatchQueue },
  static: { ...placed('logical'), create: createStaticTopic },
  delayed: waiting('reminders', () => ({
    delayMs: LEVEL_MS,
    property: formatProperty('DELAY', '1'),
  })),
  timed: waiting('alarms', drawTimer),
  recalled: { topic: 'regrets', pauseMs: 300, send: sendAndRecall },
  'sent back': {
    topic: 'failures',
    readTopic: retryTopic(READERS),
    pauseMs: 300,
    create: createRetryingGroup,
    send: filterAndSendBack,
  },
  batches: {
    topic: 'batches',
    pauseMs: 300,
    async send(client, name, queue) {
      const length = 2 + client.runtime.random.below(4);
      const names = Array.from({ length }, (_, index) => `${name} ${index}`);
      const items = names.map((it) => ({ flag: 0, body: Buffer.from(it), properties: '' }));
      const answer = await client.attemptSend('batches', encodeBatch(items), { batch: true });
      if (answer === undefined) return false;
      const first = Number(answer.fields['queueOffset']);
      for (const [index, it] of names.entries()) queue.note(first + index, it);
      return true;
    },
  },
  refused: {
    topic: 'attempts',
    pauseMs: 80,
    /** Alone or as a batch, and never twice, so that a refusal decides about the message. */
    async send(client, name, queue) {
      const batch = client.runtime.random.below(3) === 0;
      const item = { flag: 0, body: Buffer.from(name), properties: '' };
      const answer = await client.attemptSend('attempts', batch ? encodeBatch([item]) : name, {
        batch,
      });
      if (client.refusal !== undefined) queue.noteRefusal(name, client.refusal);
      if (answer !== undefined) queue.note(Number(answer.fields['queueOffset']), name);
      return answer !== undefined;
    },
  },
  idempotent: {
    topic: 'invoices',
    create: (client) => client.createTopic('invoices', '+message.idempotent=true', 2),
    pauseMs: 100,
    /**
     * Twice, as if the first answer were lost, so that a fault can come in between. The second time it
     * takes another queue, as clients do.
     */
    async send(client, name, queue) {
      for (let answers = 0; answers < 2;) {
        const fields = { properties: formatProperty('UNIQ_KEY', name), queueId: answers };
        const answer = await client.attemptSend('invoices', name, fields);
        if (answer === undefined) continue;
        queue.note(Number(answer.fields['queueOffset']), name);
        if (++answers === 1) await client.pause(300);
      }
      return true;
    },
  },
} as const satisfies Readonly<Record<string, Stream>>;

/** The answer to the sender says where the message is. */
function placed(topic: string, properties = ''): Stream {
  const send: Stream['send'] = async (client, name, queue) => {
    const body = name.padEnd(client.runtime.random.below(2000), '.');
    const offset = await client.send(topic, body, properties);
    if (offset !== undefined) queue.note(offset, body);
    return offset !== undefined;
  };
  return { topic, pauseMs: 250, send };
}

/** A broker refuses `queue.type` for a topic that exists, such as after a lost answer. */
async function createBatchQueue(client: GroupClient): Promise<void> {
  const find = () => client.ask('GET_TOPIC_CONFIG', { topic: 'bundles' });
  while ((await client.readFromMaster(find)).code !== responseCodes.SUCCESS) {
    await client.attempt('UPDATE_AND_CREATE_TOPIC', topicOf('bundles', '+queue.type=BatchCQ'));
  }
}

async function createStaticTopic(client: GroupClient): Promise<void> {
  const fields = { ...topicOf('logical'), force: true };
  await client.change('UPDATE_AND_CREATE_STATIC_TOPIC', fields, String(mappingOf('group', 1)));
}

/** The message gets its place later. */
function waiting(topic: string, draw: (client: GroupClient) => Wait): Stream {
  const send: Stream['send'] = async (client, name, queue) => {
    const { delayMs, property } = draw(client);
    queue.dueMs.set(name, client.runtime.clock.wallMs() + delayMs);
    const isStored = (await client.send(topic, name, property)) !== undefined;
    if (isStored) queue.expect(name);
    return isStored;
  };
  return { topic, pauseMs: 300, send };
}

function drawTimer({ runtime }: GroupClient): Wait {
  const delayMs = 100 + runtime.random.below(2000);
  return { delayMs, property: formatProperty('TIMER_DELAY_MS', String(delayMs)) };
}

/** Half of the messages are recalled. If that fails, the message may come or not. */
async function sendAndRecall(client: GroupClient, name: string, queue: QueueModel) {
  const properties = drawTimer(client).property + formatProperty('UNIQ_KEY', name);
  const answer = await client.attemptSend('regrets', name, { properties });
  if (answer === undefined) return false;
  if (client.runtime.random.below(2) === 0) {
    queue.expect(name);
    return false;
  }
  await client.pause(200);
  const recall = { topic: 'regrets', recallHandle: answer.fields['recallHandle'] ?? '' };
  if ((await client.attempt('RECALL_MESSAGE', recall)) === undefined) return false;
  queue.ruleOut(name, 'recalled');
  return true;
}

async function createRetryingGroup(client: GroupClient): Promise<void> {
  const groupRetryPolicy = { type: 'CUSTOMIZED', customizedRetryPolicy: { next: [700] } };
  await client.createTopic('failures');
  await client.createTopic(retryTopic(READERS));
  await client.createGroup(READERS, { groupRetryPolicy });
}

/** Of two messages, a filter passes one. Its consumer sends that back, and must get it again. */
async function filterAndSendBack(client: GroupClient, name: string, queue: QueueModel) {
  const unwanted = `unwanted ${name}`;
  const first = await client.send('failures', unwanted, formatProperty('amount', '1'));
  queue.ruleOut(unwanted, 'filtered out');
  if (first === undefined) return false;
  if ((await client.send('failures', name, formatProperty('amount', '9'))) === undefined) {
    return false;
  }
  const filter = { expressionType: 'SQL92', subscription: 'amount > 5' };
  const answer = await client.attempt('PULL_MESSAGE', { ...pullOf('failures', first), ...filter });
  const [record] = answer === undefined ? [] : decodeRecords(answer.body);
  if (record === undefined) return false;
  // With level 0, the group's retry policy decides.
  const delayLevel = client.runtime.random.below(2);
  const back = { group: READERS, offset: record.logOffset, delayLevel, originTopic: 'failures' };
  if ((await client.attempt('CONSUMER_SEND_MSG_BACK', back)) === undefined) return false;
  queue.expect(String(record.body));
  return true;
}
