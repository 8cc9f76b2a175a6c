/**
 * Checks that a dead letter really came from the topic that it names as its origin. A resend writes to
 * that topic with an administrator's rights, so a forged origin would let a client write to any topic.
 * A consumer can forge an origin by sending a message to its retry topic. A producer can forge one by
 * setting the origin property, which RocketMQ and earlier versions of Gantry do not remove.
 */
import { type ReceivedMessage, RemoteRefusal } from '../../client/mod.ts';
import {
  deadLetterTopic,
  Failure,
  isDerivedTopic,
  PROPERTY,
  responseCodes,
} from '../../protocol/mod.ts';
import type { Masters } from '../brokers/masters.ts';
import { withPlainBody } from '../messages/bodies.ts';
import { originOf } from '../messages/origin.ts';

/** Checks a batch of letters. What is the same for many of them is asked once. */
export class OriginCheck {
  readonly #masters: Masters;
  readonly #trustedOrigin: string | undefined;
  readonly #routes = new Map<string, Promise<unknown>>();
  readonly #readers = new Map<string, Promise<string[]>>();
  readonly #consumed = new Map<string, Promise<string[]>>();

  constructor(masters: Masters, trustedOrigin: string | undefined) {
    this.#masters = masters;
    this.#trustedOrigin = trustedOrigin;
  }

  /** Returns the message whose content may be resent. Throws a `Failure` if the origin is doubtful. */
  async requireOriginal(letter: ReceivedMessage): Promise<ReceivedMessage> {
    const topic = originOf(letter);
    // Without this check, the send would create the topic.
    const route = await askOnce(this.#routes, topic, () => this.#masters.admin.findRoute(topic));
    if (route === undefined) {
      throw new Failure('TopicNotFound', `there is no topic "${topic}" any more`);
    }
    const isFromClient = letter.properties.has(PROPERTY.ORIGIN_UNCHECKED);
    const original = await findOriginal(this.#masters, topic, letter);
    if (original !== undefined) return isFromClient ? original : letter;
    if (topic === this.#trustedOrigin) return letter;
    const doubt = isFromClient
      ? 'only a client says that it came from there'
      : await this.#findDoubt(letter);
    if (doubt === undefined) return letter;
    throw new Failure(
      'IllegalMessage',
      `"${topic}" does not have its original, and ${doubt}. If you trust the letter, use gantry admin dead-letter send with --trust-origin ${topic}`,
    );
  }

  /**
   * Returns a reason to doubt the letter's origin, or undefined. It is normal for the original message
   * to be missing, because the original expires before its dead letter.
   */
  async #findDoubt(letter: ReceivedMessage): Promise<string | undefined> {
    const masters = this.#masters;
    const topic = originOf(letter);
    const group = letter.topic.slice(deadLetterTopic('').length);
    const readers = await askOnce(this.#readers, topic, () => readGroupsOf(masters, topic));
    if (!readers.includes(group)) return `group "${group}" does not consume that topic`;
    for (const other of await askOnce(this.#consumed, group, () => readTopicsOf(masters, group))) {
      if (other === topic || isDerivedTopic(other)) continue;
      if ((await findOriginal(masters, other, letter)) !== undefined) return `"${other}" has it`;
    }
    return undefined;
  }
}

/** A failed question is asked again. */
function askOnce<T>(answers: Map<string, Promise<T>>, key: string, ask: () => Promise<T>) {
  const answer =
    answers.get(key) ??
    ask().catch((error: unknown) => {
      answers.delete(key);
      throw error;
    });
  answers.set(key, answer);
  return answer;
}

async function findOriginal(
  masters: Masters,
  topic: string,
  { body, messageId }: ReceivedMessage,
): Promise<ReceivedMessage | undefined> {
  const found = await masters.askAll((master) =>
    masters.inspector.findCopies(master, topic, messageId).catch(noneIfForbidden),
  );
  for (const stored of found.flat()) {
    const message = await withPlainBody(masters, stored, body.length + 1);
    if (message.bodyError === undefined && message.body.equals(body)) return message;
  }
  return undefined;
}

/** Treats a denied search as empty: the group may consume topics that the caller may not read. */
function noneIfForbidden(error: unknown): ReceivedMessage[] {
  if (error instanceof RemoteRefusal && error.code === responseCodes.NO_PERMISSION) return [];
  throw error;
}

async function readGroupsOf(masters: Masters, topic: string): Promise<string[]> {
  return (await masters.askAll(({ address }) => masters.inspector.groupsOf(address, topic))).flat();
}

async function readTopicsOf(masters: Masters, group: string): Promise<string[]> {
  const { groups } = masters.inspector;
  const progress = await masters.askAll(({ address }) => groups.progress(address, group));
  return [...new Set(progress.flatMap(({ queues }) => queues.map(({ topic }) => topic)))];
}
