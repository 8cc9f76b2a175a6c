/** Lives that could not find these defects would prove nothing. No known fault may excuse one. */
import { Admin } from '../../client/admin/admin.ts';
import { Member } from '../../client/consumer/member.ts';
import { Progress } from '../../client/consumer/progress.ts';
import { BrokerPin } from '../../client/producer/broker-pin.ts';
import { Routes, type TopicQueues } from '../../nameserver/routes.ts';
import { OK } from '../../proxy/api/status.ts';
import { Topic } from '../../proxy/cluster/topic.ts';
import { Sender } from '../../proxy/sending/sender.ts';
import { replace } from '../../test/planted-defects.ts';

interface Defect {
  /** How a finding begins. */
  readonly found: RegExp;
  readonly seed: number;
  readonly plant: () => Disposable;
}

export const defects: Record<string, Defect> = {
  'a name server keeps the first number of queues of a topic': {
    found: /^change missed/,
    seed: 3,
    plant() {
      const firsts = new Map<string, TopicQueues>();
      return replace(Routes.prototype, 'register', (real) => (registration, nowMs) => {
        const topics = new Map(registration.topics);
        for (const [name, queues] of topics) {
          topics.set(name, firsts.getOrInsert(name, queues));
        }
        return real({ ...registration, topics }, nowMs);
      });
    },
  },

  'a name server hides the last queue from consumers': {
    found: /^lost/,
    seed: 4,
    plant: () =>
      replace(Routes.prototype, 'register', (real) => (registration, nowMs) => {
        const topics = new Map(registration.topics);
        for (const [name, queues] of topics) {
          topics.set(name, { ...queues, readQueueNums: Math.max(1, queues.readQueueNums - 1) });
        }
        return real({ ...registration, topics }, nowMs);
      }),
  },

  'a proxy reports a failed send as stored': {
    found: /^lost/,
    seed: 18,
    plant: () =>
      replace(Sender.prototype, 'send', (real) => async (...given) => ({
        ...(await real(...given)),
        status: OK,
      })),
  },

  'a proxy ignores the message group': {
    found: /^disordered/,
    seed: 4,
    plant: () =>
      replace(
        Topic.prototype,
        'queueOf',
        (_, topic) => () => topic.nextQueue({ hasFailed: () => false }),
      ),
  },

  'a client commits what its handlers have not finished': {
    found: /^(?:lost|lag too low)/,
    seed: 1,
    plant: () => replace(Progress.prototype, 'begin', (real) => (_offsets, next) => real([], next)),
  },

  'a client drops a message whose handler has failed': {
    found: /^lost/,
    seed: 87,
    plant: () => replace(Member.prototype, 'handBack', () => () => Promise.resolve(true)),
  },

  'an idempotent producer repeats a send in another broker group': {
    found: /^twice/,
    seed: 248,
    plant: () => replace(BrokerPin.prototype, 'noteDoubt', () => () => undefined),
  },

  'the admin layer changes a topic only in the first broker group': {
    found: /^change missed/,
    seed: 4,
    plant() {
      const firsts = new Map<string, string | undefined>();
      return replace(Admin.prototype, 'putTopic', (real) => async (request) => {
        const { broker, topic, writeQueues } = request;
        const isFirst = firsts.getOrInsert(`${topic} ${writeQueues}`, broker) === broker;
        return isFirst ? real(request) : [];
      });
    },
  },

  'the admin layer reports a deletion that it has not sent': {
    found: /^(?:change missed|undeleted)/,
    seed: 1,
    plant: () => replace(Admin.prototype, 'deleteTopic', () => () => Promise.resolve([])),
  },
};
