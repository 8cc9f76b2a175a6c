/**
 * `gantry admin dead-letter send`: sends dead letters again, to the topics that they came from.
 *
 * None is lost and none is sent twice, however often the command is interrupted and typed again.
 * What is sent has an id that follows from the letter, and brokers are asked for this id first. A
 * message leaves once: if its answer is lost, the command ends, and the next one finds out. Gantry's
 * brokers also notice if two people send the same letter at the same moment.
 */
import {
  Producer,
  type ReceivedMessage,
  RemoteRefusal,
  type SendResult,
} from '../../../client/mod.ts';
import { Failure, isDerivedTopic, isReservedProperty, PROPERTY } from '../../../protocol/mod.ts';
import { NetworkError, sleep } from '../../../runtime/mod.ts';
import { CommandError } from '../../command-error.ts';
import type { Consent } from '../command-table.ts';
import {
  idToSendWith,
  isSentAgain,
  type LetterQueue,
  originOf,
  requireLetterQueues,
  requireLetters,
} from '../dead-letters.ts';
import { offsetAt } from '../groups/offset-reset.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { showText } from '../messages/message-form.ts';
import { type Columns, RowStream } from '../rows.ts';

/** Either ids, or `all`, or at least one of the others. */
export interface Selection {
  readonly ids: readonly string[];
  readonly all?: boolean | undefined;
  /** When they became dead letters. */
  readonly from?: Date | undefined;
  readonly to?: Date | undefined;
  /** The topic that they came from. */
  readonly topic?: string | undefined;
}

/** The letters of a selection. Those of other topics are still among them. */
interface Chosen {
  readonly letters: AsyncIterable<ReceivedMessage> | Iterable<ReceivedMessage>;
  readonly countMax: number;
}

interface SentRow {
  readonly messageId: string;
  readonly topic: string;
  readonly outcome: 'sent' | 'skipped' | 'refused';
  /** Where it is now, or why it was refused. */
  readonly detail: string;
}

const columns: Columns<SentRow> = {
  'MESSAGE ID': ({ messageId }) => showText(messageId),
  TOPIC: ({ topic }) => showText(topic),
  OUTCOME: ({ outcome }) => outcome,
  DETAIL: ({ detail }) => showText(detail),
};

export async function sendDeadLetters(
  invocation: Invocation,
  group: string,
  selection: Selection,
  consent: Consent,
): Promise<void> {
  requireSelection(selection);
  await using masters = await Masters.find(invocation, {});
  const queues = await requireLetterQueues(masters, group);
  const { letters, countMax } = await choose(invocation, { masters, queues, group }, selection);
  invocation.stopWaiting();
  await consent(
    countMax === 1
      ? `send a dead letter of ${group} again, to every group that consumes its topic`
      : `send up to ${countMax} dead letters of ${group} again, to every group that consumes their topics`,
  );
  const signal = invocation.interruption();
  const { nameServers, runtime } = invocation;
  await using producer = Producer.start(runtime, { nameServers, idempotent: true, triesMax: 1 });
  const sending = new Sending(invocation, masters, producer);
  for await (const letter of letters) {
    if (signal.aborted) break;
    if ((selection.topic ?? originOf(letter)) === originOf(letter)) await sending.send(letter);
  }
  if (signal.aborted) throw sending.stopped('Interrupted', 'Ctrl-C');
  sending.end();
}

function requireSelection({ ids, all = false, from, to, topic }: Selection): void {
  const isFiltered = from !== undefined || to !== undefined || topic !== undefined;
  if (Number(ids.length > 0) + Number(all) + Number(isFiltered) === 1) return;
  const message = 'Say which to send: their ids, or --all, or some by --topic, --from and --to';
  throw new CommandError('Usage', message);
}

async function choose(
  invocation: Invocation,
  { group, masters, queues }: Found,
  { ids, from, to }: Selection,
): Promise<Chosen> {
  if (ids.length > 0) {
    const letters = await requireLetters(invocation, group, ids);
    return { letters, countMax: letters.length };
  }
  const parts = await Promise.all(
    queues.map(async (queue) => ({
      queue,
      from: await offsetAt(masters, queue, from ?? 'first'),
      to: await offsetAt(masters, queue, to ?? 'last'),
    })),
  );
  const countMax = parts.reduce((sum, part) => sum + Math.max(0, part.to - part.from), 0);
  if (countMax === 0) {
    throw new CommandError('NotFound', `Group "${group}" has no dead letters of that time`);
  }
  return { letters: read(masters, parts), countMax };
}

interface Found {
  readonly masters: Masters;
  readonly queues: readonly LetterQueue[];
  readonly group: string;
}

interface Part {
  readonly queue: LetterQueue;
  readonly from: number;
  readonly to: number;
}

async function* read({ inspector }: Masters, parts: readonly Part[]) {
  for (const { queue, ...stretch } of parts) {
    yield* inspector.messages(queue.address, queue, stretch);
  }
}

/** How long a new message may take until it can be found. */
const INDEX_MS_MAX = 5000;
const LOOK_MS = 50;

class Sending {
  readonly #invocation: Invocation;
  readonly #masters: Masters;
  readonly #producer: Producer;
  readonly #rows: RowStream<SentRow>;
  readonly #counts = { sent: 0, skipped: 0, refused: 0 };

  constructor(invocation: Invocation, masters: Masters, producer: Producer) {
    this.#invocation = invocation;
    this.#masters = masters;
    this.#producer = producer;
    this.#rows = new RowStream(invocation, columns);
  }

  /** Throws if it is not known whether the letter was sent. */
  async send(letter: ReceivedMessage): Promise<void> {
    try {
      if (await isSentAgain(this.#masters, letter)) {
        this.#tell(letter, 'skipped', 'it was sent again before');
        return;
      }
      const { queue, queueOffset } = await this.#post(letter);
      this.#tell(letter, 'sent', `${queue.brokerName}:${queue.queueId}, offset ${queueOffset}`);
    } catch (error) {
      if (error instanceof NetworkError) throw this.stopped('Unreachable', error.message, error);
      if (!(error instanceof RemoteRefusal || error instanceof Failure)) throw error;
      this.#tell(letter, 'refused', error.message);
      return;
    }
    if (this.#counts.sent === 1) await this.#requireFound(letter);
  }

  stopped(exit: 'Interrupted' | 'Unreachable', reason: string, cause?: Error): CommandError {
    const advice = 'The same command goes on from there, and sends none twice';
    return new CommandError(exit, `${this.#summary()}, then: ${reason}\n${advice}`, { cause });
  }

  end(): void {
    if (this.#counts.refused > 0) throw new CommandError('Rejected', this.#summary());
    this.#invocation.note(this.#summary());
  }

  #summary(): string {
    const { sent, refused, skipped } = this.#counts;
    return `${sent} sent again, ${skipped} skipped, ${refused} refused`;
  }

  #tell(letter: ReceivedMessage, outcome: SentRow['outcome'], detail: string): void {
    this.#counts[outcome]++;
    this.#rows.add({ messageId: letter.messageId, topic: originOf(letter), outcome, detail });
  }

  /** To the broker that has the letter, if it takes messages of the topic: there it is looked for. */
  async #post(letter: ReceivedMessage): Promise<SendResult> {
    const topic = originOf(letter);
    if (isDerivedTopic(topic)) {
      throw new Failure('IllegalMessage', 'it does not say which topic it came from');
    }
    // Otherwise the first message would create the topic.
    if ((await this.#masters.admin.findRoute(topic)) === undefined) {
      throw new Failure('TopicNotFound', `there is no topic "${topic}" any more`);
    }
    const all = await this.#producer.queues(topic);
    const near = all.filter(({ brokerName }) => brokerName === letter.brokerName);
    const queues = near.length > 0 ? near : all;
    const queue = queues[this.#counts.sent % queues.length];
    if (queue === undefined) throw new Failure('NoPermission', `"${topic}" takes no messages now`);
    return this.#producer.send(copyOf(letter, topic), { queue });
  }

  /** A broker without an index would let the next command send everything twice. */
  async #requireFound(letter: ReceivedMessage): Promise<void> {
    const { clock } = this.#invocation.runtime;
    const untilMs = clock.monotonicMs() + INDEX_MS_MAX;
    while (!(await isSentAgain(this.#masters, letter))) {
      if (clock.monotonicMs() >= untilMs) {
        const message = `${this.#summary()}, then stopped: the broker does not find by its id what it has just stored, so nobody could tell later what was sent. Is messageIndexEnable off?`;
        throw new CommandError('Failed', message);
      }
      await sleep(clock, LOOK_MS);
    }
  }
}

/** Retries, transactions and delays of the letter's past do not go along. */
function copyOf(letter: ReceivedMessage, topic: string) {
  const { body, flag, keys, properties, tags } = letter;
  const own = [...properties].filter(([name]) => !isReservedProperty(name) && !PAST.has(name));
  return {
    topic,
    body,
    flag,
    messageId: idToSendWith(letter),
    properties: Object.fromEntries(own),
    ...(keys.length > 0 && { keys }),
    ...(tags !== undefined && { tags }),
  };
}

const PAST: ReadonlySet<string> = new Set([
  PROPERTY.TRANSACTION_ID,
  PROPERTY.TRANSACTION_CHECK_TIMES,
  PROPERTY.CHECK_IMMUNITY_TIME_SECONDS,
  PROPERTY.INNER_NUM,
  PROPERTY.INNER_BASE,
  PROPERTY.INNER_MULTI_DISPATCH,
  PROPERTY.POP_CHECK_POINT,
  PROPERTY.POP_CHECK_POINT_OFFSET,
  PROPERTY.FIRST_POP_TIME,
  PROPERTY.REDIRECT,
  PROPERTY.FORWARD_QUEUE_ID,
]);
