/**
 * Steps that are not random: the beginnings of sequences, and the examples of known differences.
 * Unless a step says otherwise, it is about the topic `~t1`, the group `~g1` and the client `~c1`.
 */
import type { WireFields } from '../../../protocol/mod.ts';
import { hostedQueues } from './bodies.ts';
import { plainStep, readable, requireRow, type Server, type Step } from './steps.ts';
import { simplestFields } from './values.ts';

/** Fields in place of the simplest ones. `undefined` leaves a field out. */
type Changes = Readonly<Record<string, string | undefined>>;
type Asking = (request: string, changes?: Changes, body?: unknown) => Step;

const asking =
  (server: Server): Asking =>
  (request, changes, body) => {
    const fields = simplestFields(request, requireRow(server, request).request.rows, changes ?? {});
    return plainStep(server, request, { fields, body });
  };

/** A request that has all the fields it needs, with the first usual values of `values.ts`. */
export const askBroker: Asking = asking('broker');
export const askNameServer: Asking = asking('nameserver');

export const oneway = (step: Step): Step => readable({ ...step, isOneway: true });
export const binary = (step: Step): Step => readable({ ...step, isBinary: true });

/**
 * For a step in which a server chooses one of two queues at random. That both sides choose the same
 * queue every time has a chance of one in a billion.
 */
export function manyTimes(stepAt: (index: number) => Step): Step[] {
  return Array.from({ length: 30 }, (_, index) => stepAt(index));
}

export const property = (name: string, value: string): string => `${name}\u0001${value}\u0002`;
export const toLiteTopic = (name: string): string => property('__LITE_TOPIC', name);

export function createTopic(more: WireFields = {}): Step {
  return askBroker('UPDATE_AND_CREATE_TOPIC', { order: 'false', ...more });
}

/** Each topic is `~t1` with two queues, unless its item says otherwise. */
export function createTopics(...items: readonly object[]): Step {
  const usual = { topicName: '~t1', readQueueNums: 2, writeQueueNums: 2, perm: 6 };
  const topicConfigList = items.map((item) => ({ ...usual, ...item }));
  return askBroker('UPDATE_AND_CREATE_TOPIC_LIST', {}, { topicConfigList });
}

export function createStaticTopic(more: WireFields = {}, epoch = 1): Step {
  const mapping = { topic: '~t1', bname: 'broker-a', epoch, totalQueues: 2, hostedQueues };
  return askBroker('UPDATE_AND_CREATE_STATIC_TOPIC', { order: 'false', ...more }, mapping);
}

export function createGroup(more: object = {}): Step {
  return askBroker('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName: '~g1', ...more });
}

export function sendMessage(moreProperties = '', more: WireFields = {}): Step {
  const properties = `${property('KEYS', '~key')}${property('TAGS', 'red')}${moreProperties}`;
  return askBroker('SEND_MESSAGE', { properties, ...more }, 'hello');
}

export function sendBatch(...texts: readonly string[]): Step {
  return askBroker('SEND_BATCH_MESSAGE', {}, texts);
}

/** A pull that brings its own subscription, so it needs no heartbeat. */
export function pull(more: Changes = {}): Step {
  return askBroker('PULL_MESSAGE', { sysFlag: '4', subscription: '*', ...more });
}

/** The heartbeat of a client that produces, and consumes with one subscription. */
export function heartbeat(subscription: object = {}, more: object = {}): Step {
  const consumer = {
    groupName: '~g1',
    consumeType: 'CONSUME_PASSIVELY',
    messageModel: 'CLUSTERING',
    consumeFromWhere: 'CONSUME_FROM_FIRST_OFFSET',
    subscriptionDataSet: [{ topic: '~t1', subString: '*', subVersion: 1, ...subscription }],
  };
  const sets = { producerDataSet: [{ groupName: '~g1' }], consumerDataSet: [consumer] };
  return askBroker('HEART_BEAT', {}, { clientID: '~c1', ...sets, ...more });
}

export function createLiteParent(): Step {
  return createTopic({ attributes: '+message.type=LITE,+lite.topic.expiration=60' });
}

export function bindGroup(): Step {
  return createGroup({ attributes: { '+lite.bind.topic': '~t1' } });
}

export function subscribeLite(more: object = {}): Step {
  const names = { clientId: '~c1', group: '~g1', topic: '~t1', liteTopicSet: ['~l1'] };
  const subscriptionSet = [{ action: 'PARTIAL_ADD', ...names, ...more }];
  return askBroker('LITE_SUBSCRIPTION_CTL', {}, { subscriptionSet });
}

/** Registers the broker `~b1` of the cluster `~k1`, at the address `~a1`. */
export function registerBroker(
  more: WireFields = {},
  topics: readonly { topicName: string; topicSysFlag?: number }[] = [
    { topicName: '~t1' },
    { topicName: '~t3' },
  ],
): Step {
  const topicConfigSerializeWrapper = {
    dataVersion: { counter: 1, stateVersion: 0, timestamp: 1 },
    topicConfigTable: Object.fromEntries(topics.map((topic) => [topic.topicName, topic])),
  };
  const fields = { haServerAddr: '', ...more };
  return askNameServer('REGISTER_BROKER', fields, { topicConfigSerializeWrapper });
}
