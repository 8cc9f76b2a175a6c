/**
 * Names of light queues. A message names them in a property, and is then in each of them as well as
 * in its own queue. A lite topic is a light queue that belongs to a parent topic:
 *
 *     %LMQ%NAME           a light queue
 *     %LMQ%$PARENT$NAME   the queue of a lite topic
 */
import { Failure } from '../failures/failures.ts';
import { isDerivedTopic, requireGroupName } from './topic-names.ts';
import { WAITING_TOPICS } from './waiting.ts';

const LIGHT_PREFIX = '%LMQ%';
const LITE_PREFIX = `${LIGHT_PREFIX}$`;
/** The length is limited because RocketMQ uses the name as a folder name. */
export const LIGHT_NAME_BYTES_MAX = 255;
/** Chosen so that the queue's name fits even if the parent topic has the longest allowed name. */
export const LITE_TOPIC_BYTES_MAX = 120;

const USUAL_NAME = /^[\w%$-]{1,255}$/;

/** Whether a queue or group name starts with `%LMQ%`. A group with such a name needs no settings. */
export function isLightName(name: string): boolean {
  return name.startsWith(LIGHT_PREFIX);
}

export function isLiteQueue(name: string): boolean {
  return name.startsWith(LITE_PREFIX);
}

/** If `liteTopic` is left out, returns the name prefix of all queues of the parent topic. */
export function liteQueueOf(parent: string, liteTopic = ''): string {
  return `${LITE_PREFIX}${parent}$${liteTopic}`;
}

/** Returns undefined for a light queue that is not the queue of a lite topic. */
export function splitLiteQueue(name: string): [parent: string, liteTopic: string] | undefined {
  const end = isLiteQueue(name) ? name.indexOf('$', LITE_PREFIX.length) : -1;
  return end < 0 ? undefined : [name.slice(LITE_PREFIX.length, end), name.slice(end + 1)];
}

/** Whether the topic's messages enter light queues. Waiting ones, retries and dead letters do not. */
export function feedsLightQueues(topic: string): boolean {
  const isWaiting = WAITING_TOPICS.includes(topic);
  return !isWaiting && !isDerivedTopic(topic) && !topic.startsWith('rmq_sys_');
}

export function findLightNameProblem(name: string): string | undefined {
  if (!isLightName(name)) return `it does not begin with ${LIGHT_PREFIX}`;
  if (USUAL_NAME.test(name)) return undefined;
  // Refuse characters that would break a folder name, a comma-separated list or a key (`halvesOf`).
  return findTextProblem(name, /[\p{Cc}/,]|@%LMQ%/u);
}

/** Like `requireGroupName`, but a `%LMQ%` group may have almost any name, such as a device id. */
export function requireReaderName(group: string): void {
  if (!isLightName(group)) requireGroupName(group);
  const problem = findTextProblem(group, /\p{Cc}/u);
  if (problem === undefined) return;
  const shown = JSON.stringify(group.slice(0, 40));
  throw new Failure('InvalidParameter', `Cannot use ${shown} as a group name: ${problem}`);
}

/** Splits a key `topic@group`. Only names that begin with `%LMQ%` may contain `@` themselves. */
export function halvesOf(key: string): [topic: string, group: string] {
  let at = key.indexOf(isLightName(key) ? `@${LIGHT_PREFIX}` : '@');
  if (at < 0) at = key.lastIndexOf('@');
  return [key.slice(0, at), key.slice(at + 1)];
}

function findTextProblem(name: string, forbidden: RegExp): string | undefined {
  const wrong = forbidden.exec(name)?.[0];
  if (wrong !== undefined) return `it contains ${JSON.stringify(wrong)}`;
  const bytes = Buffer.byteLength(name);
  if (bytes <= LIGHT_NAME_BYTES_MAX) return undefined;
  return `it has ${bytes} bytes, at most ${LIGHT_NAME_BYTES_MAX} are allowed`;
}

export function findLiteTopicProblem(
  name: string,
  bytesMax: number = LITE_TOPIC_BYTES_MAX,
): string | undefined {
  if (name === '') return 'it is empty';
  const wrong = /[^\w-]/.exec(name)?.[0];
  if (wrong !== undefined) {
    return `it contains ${JSON.stringify(wrong)}, allowed are letters of ASCII, digits, - and _`;
  }
  if (name.length <= bytesMax) return undefined;
  return `it has ${name.length} characters, at most ${bytesMax} are allowed`;
}
