/**
 * The dead letters of a group: messages that it failed to consume too often. They are in a topic of
 * the group, on the broker that had the message, and stay there until they expire.
 */
import { MessageSearch, type QueueStatus, type ReceivedMessage } from '../../client/mod.ts';
import {
  deadLetterTopic,
  PROPERTY,
  popRetryTopic,
  popRetryTopicV1,
  requireGroupName,
} from '../../protocol/mod.ts';
import { CommandError } from '../command-error.ts';
import { requirePlaces } from './group-places.ts';
import type { Invocation } from './invocation.ts';
import type { Masters } from './masters.ts';
import { requireMessages } from './messages/search.ts';

/** A queue of dead letters, up to the end that it had when it was looked at. */
export interface LetterQueue extends QueueStatus {
  readonly address: string;
}

type Letter = Pick<ReceivedMessage, 'topic' | 'properties' | 'reconsumeTimes'>;

/** Empty if the group has no dead letters. */
async function letterQueues(masters: Masters, group: string): Promise<LetterQueue[]> {
  requireGroupName(group);
  const found = await masters.ask(async ({ address }) => {
    const queues = await masters.direct.findTopicStatus(address, deadLetterTopic(group), {});
    return (queues ?? []).map((queue) => ({ ...queue, address }));
  });
  return found.flat().filter(({ offsetMax, offsetMin }) => offsetMax > offsetMin);
}

/** Throws if the group has none, and says if there is no such group. */
export async function requireLetterQueues(masters: Masters, group: string): Promise<LetterQueue[]> {
  const queues = await letterQueues(masters, group);
  if (queues.length > 0) return queues;
  await requirePlaces(masters, group, 'show the dead letters of');
  throw new CommandError('NotFound', `Group "${group}" has no dead letters`);
}

/** The topic that the message was sent to. */
export function originOf(letter: Letter): string {
  const { properties, topic } = letter;
  const named = properties.get(PROPERTY.DEAD_LETTER_ORIGIN_TOPIC) ?? findPoppedTopic(letter);
  return named ?? properties.get(PROPERTY.RETRY_TOPIC) ?? topic;
}

/** A proxy gives a popped message up instead of delivering it once more, which counts too. */
export function failuresOf(letter: Letter): number {
  return letter.reconsumeTimes - (findPoppedTopic(letter) === undefined ? 0 : 1);
}

/** The letter of a POP group names its retry topic, whose name ends with the original topic. */
function findPoppedTopic({ properties, topic }: Letter): string | undefined {
  const group = topic.slice(deadLetterTopic('').length);
  const from = properties.get(PROPERTY.RETRY_TOPIC) ?? '';
  const prefixes = [popRetryTopicV1(group, ''), popRetryTopic(group, '')];
  const prefix = prefixes.find((one) => from.startsWith(one));
  return prefix === undefined ? undefined : from.slice(prefix.length);
}

/** Whether a letter has been sent again, as far as the masters' indexes know. */
export async function isSentAgain(masters: Masters, letter: ReceivedMessage): Promise<boolean> {
  const id = idToSendWith(letter);
  const found = await masters.ask((master) =>
    masters.inspector.findCopies(master, originOf(letter), id),
  );
  return found.some((copies) => copies.length > 0);
}

/**
 * The id of the message that is sent again for a letter. It is the letter's place in its log, so
 * there is one for each letter, and whoever looks for it finds out whether it was sent.
 */
export function idToSendWith({ offsetMessageId }: ReceivedMessage): string {
  return offsetMessageId;
}

/** The letters with these ids, those of producers or of brokers. Throws if one is missing. */
export async function requireLetters(
  { runtime, nameServers }: Invocation,
  group: string,
  ids: readonly string[],
): Promise<ReceivedMessage[]> {
  const topic = deadLetterTopic(group);
  const letters = new Map<string, ReceivedMessage>();
  await using search = MessageSearch.start(runtime, { nameServers });
  for (const id of ids) {
    const found = (await requireMessages(search, id, topic)).filter((one) => one.topic === topic);
    if (found.length === 0) {
      throw new CommandError('NotFound', `Message ${id} is no dead letter of group "${group}"`);
    }
    for (const letter of found) letters.set(letter.offsetMessageId, letter);
  }
  return [...letters.values()];
}
