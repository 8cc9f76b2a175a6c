/**
 * Sequences about one special kind of topic. Chance would seldom bring such a topic, its group and
 * its messages together, so each theme begins with them and goes on with the requests that concern it.
 */
import type { WireFields } from '../../../protocol/mod.ts';
import type { Release } from '../releases.ts';
import {
  bindGroup,
  createGroup,
  createLiteParent,
  createTopic,
  property,
  sendMessage,
  subscribeLite,
  toLiteTopic,
} from './fixed-steps.ts';
import { readable, type Step } from './steps.ts';

export interface Theme {
  /** If absent, both releases have the feature. */
  readonly release?: Release;
  readonly beginning: readonly Step[];
  readonly requests: readonly string[];
  /** Turns a generated step into one about the theme. */
  readonly adapt: (step: Step, index: number) => Step;
}

const LIGHT_QUEUE = '%LMQ%~q1';

const withPriority = (priority: string): string => property('_SYS_MSG_PRIORITY_', priority);
const toLightQueues = (names: string): string => property('INNER_MULTI_DISPATCH', names);

function withFields(step: Step, fields: WireFields): Step {
  return readable({ ...step, fields: { ...step.fields, ...fields } });
}

/** Gives each send one of these properties, in turn. */
const sendingWith =
  (...choices: readonly string[]) =>
  (step: Step, index: number): Step =>
    step.request === 'SEND_MESSAGE'
      ? withFields(step, { properties: choices[index % choices.length] as string })
      : step;

const priorities: Theme = {
  release: '5.5.1',
  beginning: [
    createTopic({ attributes: '+message.type=PRIORITY' }),
    createGroup({ attributes: { '+priority.factor': '100' } }),
    ...['0', '7', '1'].map((priority) => sendMessage(withPriority(priority))),
  ],
  requests: [
    'SEND_MESSAGE',
    'POP_MESSAGE',
    'PULL_MESSAGE',
    'NOTIFICATION',
    'CHANGE_MESSAGE_INVISIBLETIME',
    'GET_MAX_OFFSET',
    'GET_TOPIC_CONFIG',
    'GET_SUBSCRIPTIONGROUP_CONFIG',
  ],
  adapt: sendingWith(...['1', '0', '9'].map(withPriority)),
};

const sendingToLightQueues = sendingWith(
  toLightQueues(LIGHT_QUEUE),
  toLightQueues(`%LMQ%~q2,${LIGHT_QUEUE}`),
);

const lightQueues: Theme = {
  beginning: [
    createTopic(),
    createGroup(),
    sendMessage(toLightQueues(LIGHT_QUEUE)),
    sendMessage(toLightQueues(`${LIGHT_QUEUE},%LMQ%~q2`)),
  ],
  requests: [
    'SEND_MESSAGE',
    'PULL_MESSAGE',
    'LITE_PULL_MESSAGE',
    'QUERY_CONSUMER_OFFSET',
    'UPDATE_CONSUMER_OFFSET',
    'GET_MAX_OFFSET',
    'GET_MIN_OFFSET',
    'SEARCH_OFFSET_BY_TIMESTAMP',
    'GET_EARLIEST_MSG_STORETIME',
    'GET_TOPIC_STATS_INFO',
  ],
  adapt: (step, index) =>
    step.request !== 'SEND_MESSAGE' && step.fields['topic'] === '~t1'
      ? withFields(step, { topic: LIGHT_QUEUE })
      : sendingToLightQueues(step, index),
};

const liteTopics: Theme = {
  release: '5.5.1',
  beginning: [
    createLiteParent(),
    bindGroup(),
    subscribeLite(),
    sendMessage(toLiteTopic('~l1')),
    sendMessage(toLiteTopic('~l1')),
  ],
  requests: [
    'SEND_MESSAGE',
    'POP_LITE_MESSAGE',
    'LITE_SUBSCRIPTION_CTL',
    'GET_BROKER_LITE_INFO',
    'GET_PARENT_TOPIC_INFO',
    'GET_LITE_TOPIC_INFO',
    'GET_LITE_CLIENT_INFO',
    'GET_LITE_GROUP_INFO',
    'TRIGGER_LITE_DISPATCH',
    'PULL_MESSAGE',
  ],
  adapt: sendingWith(toLiteTopic('~l1'), toLiteTopic('~l2')),
};

export const themes: readonly Theme[] = [priorities, lightQueues, liteTopics];
