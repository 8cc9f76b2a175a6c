/**
 * Resends dead letters to their original topics, where every group of the topic receives them.
 *
 * A resend can be interrupted and repeated: no letter is lost, and none is sent twice. The id of each
 * copy is derived from its letter, and the resend searches the brokers for this id before it sends. If
 * the fate of a send is unknown, the resend stops, and the next resend finds out whether the copy was
 * stored. Gantry's brokers store a copy only once, even during two concurrent resends.
 */
import { Producer, type QueueStatus, type ReceivedMessage } from '../../client/mod.ts';
import { AdminError } from '../admin-error.ts';
import {
  type BrokerProcess,
  lookUpMasters,
  type Masters,
  withMasters,
} from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import { withPlainBody } from '../messages/bodies.ts';
import { givenUpMsOf, originOf } from '../messages/origin.ts';
import { countMessages, offsetAt } from '../topics/queues.ts';
import { requireByIds, requireDeadLetterQueues } from './dead-letter.ts';
import { identitiesOf, LetterSender, type ResendResult } from './letter-sender.ts';

/** Selects dead letters by message id, offset id or filter. An empty filter selects all of them. */
export type DeadLetterSelection = ({ readonly ids: readonly string[] } | DeadLetterFilter) & {
  /** A topic. Letters that name it as their origin are resent without checking the origin. */
  readonly trustedOrigin?: string | undefined;
};

export interface DeadLetterFilter {
  /** The period in which the messages became dead letters. */
  readonly from?: Date | undefined;
  readonly to?: Date | undefined;
  /** The original topic of the letters. */
  readonly topic?: string | undefined;
}

export interface ResendPreview {
  /** An upper bound. It includes letters of other topics and letters that were already resent. */
  readonly countMax: number;
  /** The letters selected by id. Bodies are left out, because a preview may be kept for a long time. */
  readonly letters: readonly ReceivedMessage[];
  /** The queue ranges selected by a filter. Their letters are read during the resend. */
  readonly ranges: readonly QueueRange[];
  readonly topic: string | undefined;
  /** The original topics of the letters, sorted. The resend writes to no other topic. */
  readonly topics: readonly string[];
  readonly trustedOrigin?: string | undefined;
  readonly masters: readonly BrokerProcess[];
}

interface QueueRange {
  readonly queue: QueueStatus;
  readonly from: number;
  readonly to: number;
  /** A letter that a broker wrote again is later in the queue, so each letter's time is checked. */
  readonly period: Pick<DeadLetterFilter, 'from' | 'to'>;
}

/** Limits of a batch. The letter that exceeds the bytes is the last of its batch. */
const BATCH_LETTERS_MAX = 128;
const BATCH_BYTES_MAX = 4 * 1024 * 1024;

export async function previewResend(
  connection: Connection,
  group: string,
  selection: DeadLetterSelection,
): Promise<ResendPreview> {
  const masters = await lookUpMasters(connection);
  const queues = await requireDeadLetterQueues(masters, group);
  const { trustedOrigin } = selection;
  if ('ids' in selection) {
    const byId = new Map<string, ReceivedMessage>();
    for (const id of selection.ids) {
      for (const letter of await requireByIds(connection, group, [id])) {
        byId.set(letter.offsetMessageId, { ...letter, body: Buffer.alloc(0) });
      }
    }
    const letters = [...byId.values()];
    return {
      countMax: letters.length,
      letters,
      ranges: [],
      topic: undefined,
      topics: [...new Set(letters.map(originOf))].sort(),
      trustedOrigin,
      masters: masters.all,
    };
  }
  const { from, to, topic } = selection;
  const ranges = await Promise.all(
    queues.map(async (queue) => ({
      queue,
      from: await offsetAt(masters, queue, from ?? 'first'),
      to: queue.offsetMax,
      period: { from, to },
    })),
  );
  const { count: countMax, origins } =
    topic !== undefined && (from ?? to) === undefined
      ? { count: countMessages(queues), origins: [] }
      : await surveyLetters(masters, ranges);
  if (countMax === 0) {
    throw new AdminError('NotFound', `Group "${group}" has no dead letters of that time`);
  }
  const topics = topic === undefined ? origins : [topic];
  return { countMax, letters: [], ranges, topic, topics, trustedOrigin, masters: masters.all };
}

export async function* applyResend(
  connection: Connection,
  preview: ResendPreview,
  signal?: AbortSignal,
): AsyncGenerator<ResendResult, void, void> {
  const { nameServers, runtime } = connection;
  const masters = withMasters(connection, preview.masters);
  await using producer = Producer.start(runtime, { nameServers, idempotent: true, triesMax: 1 });
  const { trustedOrigin } = preview;
  const sender = new LetterSender({ masters, producer, signal, trustedOrigin });
  for await (const letters of readBatches(masters, preview, signal)) yield* sender.send(letters);
}

/** Batches begin with one letter and double, so that a caller who stops early has sent few. */
async function* readBatches(masters: Masters, preview: ResendPreview, signal?: AbortSignal) {
  const newBatch = () => ({ letters: [] as ReceivedMessage[], taken: new Set<string>(), bytes: 0 });
  let batch = newBatch();
  let lettersMax = 1;
  for await (const stored of readLetters(masters, preview)) {
    if (signal?.aborted === true) return;
    if (preview.topic !== undefined && preview.topic !== originOf(stored)) continue;
    const letter = await withPlainBody(masters, stored);
    const identities = identitiesOf(letter);
    if (identities.some((text) => batch.taken.has(text))) {
      yield batch.letters;
      batch = newBatch();
    }
    batch.letters.push(letter);
    batch.bytes += letter.body.length;
    for (const text of identities) batch.taken.add(text);
    if (batch.letters.length < lettersMax && batch.bytes < BATCH_BYTES_MAX) continue;
    yield batch.letters;
    batch = newBatch();
    lettersMax = Math.min(2 * lettersMax, BATCH_LETTERS_MAX);
  }
  yield batch.letters;
}

async function surveyLetters(masters: Masters, ranges: readonly QueueRange[]) {
  const topics = new Set<string>();
  let count = 0;
  for await (const letter of readLetters(masters, { letters: [], ranges })) {
    topics.add(originOf(letter));
    count++;
  }
  return { count, origins: [...topics].sort() };
}

async function* readLetters(
  masters: Masters,
  { letters, ranges }: Pick<ResendPreview, 'letters' | 'ranges'>,
) {
  for (const letter of letters) {
    const range = { from: letter.queueOffset, to: letter.queueOffset + 1 };
    yield* masters.inspector.messages(masters.addressOf(letter), letter, range);
  }
  for (const { period, queue, ...range } of ranges) {
    const fromMs = period.from?.getTime() ?? 0;
    const toMs = period.to?.getTime() ?? Infinity;
    for await (const letter of masters.inspector.messages(masters.addressOf(queue), queue, range)) {
      const givenUpMs = givenUpMsOf(letter);
      if (givenUpMs >= fromMs && givenUpMs < toMs) yield letter;
    }
  }
}
