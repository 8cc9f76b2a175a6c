/** What the properties of a dead letter say about it. Brokers and tools must agree on this. */
import { PROPERTY } from '../properties/property-names.ts';
import { deadLetterTopic, popRetryTopic, popRetryTopicV1 } from './topic-names.ts';

export interface LetterFields {
  readonly topic: string;
  readonly properties: ReadonlyMap<string, string>;
}

/** When and under which offset id a message first became a dead letter. Each copy keeps both. */
export interface FirstLetter {
  readonly storeTimestamp: number;
  readonly offsetMessageId: string;
}

const FIRST_LETTER = /^(\d{1,15}) ([\dA-F]{32,56})$/;
const ERROR_LENGTH_MAX = 512;

/** Makes a handler's error fit into `PROPERTY.ERROR`: one short line, without the separators of properties. */
export function fitErrorText(text: string): string {
  const cut = text.length > ERROR_LENGTH_MAX ? `${text.slice(0, ERROR_LENGTH_MAX - 1)}…` : text;
  return cut
    .replaceAll(/\p{Cc}+/gu, ' ')
    .trim()
    .toWellFormed();
}

export function groupOfLetters(topic: string): string {
  return topic.slice(deadLetterTopic('').length);
}

export function originOfLetter(letter: LetterFields): string {
  const { properties, topic } = letter;
  const named = properties.get(PROPERTY.DEAD_LETTER_ORIGIN_TOPIC) ?? findPopOrigin(letter);
  return named ?? properties.get(PROPERTY.RETRY_TOPIC) ?? topic;
}

/** The original topic of a POP dead letter. It is the last part of the retry topic's name. */
export function findPopOrigin({ properties, topic }: LetterFields): string | undefined {
  const group = groupOfLetters(topic);
  const from = properties.get(PROPERTY.RETRY_TOPIC) ?? '';
  const prefixes = [popRetryTopicV1(group, ''), popRetryTopic(group, '')];
  const prefix = prefixes.find((one) => from.startsWith(one));
  return prefix === undefined ? undefined : from.slice(prefix.length);
}

/** A client can write the property too, so a time after the letter's own does not count. */
export function firstLetterOf(letter: FirstLetter & Pick<LetterFields, 'properties'>): FirstLetter {
  const text = letter.properties.get(PROPERTY.FIRST_LETTER) ?? '';
  const [, time = Infinity, offsetMessageId = letter.offsetMessageId] =
    FIRST_LETTER.exec(text) ?? [];
  return { storeTimestamp: Math.min(Number(time), letter.storeTimestamp), offsetMessageId };
}

export function formatFirstLetter({ offsetMessageId, storeTimestamp }: FirstLetter): string {
  return `${storeTimestamp} ${offsetMessageId}`;
}
