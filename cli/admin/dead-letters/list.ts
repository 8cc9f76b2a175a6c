/** `gantry admin dead-letter count|list|view`: which messages groups failed to consume, and why. */
import type { QueueStatus, ReceivedMessage } from '../../../client/mod.ts';
import { deadLetterTopic, isDeadLetterTopic } from '../../../protocol/mod.ts';
import {
  failuresOf,
  isSentAgain,
  type LetterQueue,
  originOf,
  requireLetterQueues,
  requireLetters,
} from '../dead-letters.ts';
import { placesOf } from '../group-places.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { bodyLine, type MessageForm, messageForm, showText } from '../messages/message-form.ts';
import { showOrSave } from '../messages/search.ts';
import { type Columns, rowsText } from '../rows.ts';
import { showTime, showTimes } from '../times.ts';

const COUNT = 20;
const BODY_LENGTH_MAX = 40;

interface GroupCount {
  readonly group: string;
  readonly letters: number;
  readonly firstTimestamp: number;
  readonly lastTimestamp: number;
}

/** Prints the groups that have dead letters. */
export async function countDeadLetters(invocation: Invocation): Promise<void> {
  await using masters = await Masters.find(invocation, {});
  const prefix = deadLetterTopic('');
  const found = await masters.ask(async ({ address }) => {
    const topics = await masters.direct.topicConfigs(address, {});
    const dead = topics.map(({ topic }) => topic).filter(isDeadLetterTopic);
    return Promise.all(dead.map((topic) => countIn(masters, address, topic)));
  });
  const counts = new Map<string, GroupCount>();
  for (const { topic, letters, firstTimestamp, lastTimestamp } of found.flat()) {
    if (letters === 0) continue;
    const group = topic.slice(prefix.length);
    const before = counts.get(group);
    counts.set(group, {
      group,
      letters: letters + (before?.letters ?? 0),
      firstTimestamp: Math.min(firstTimestamp, before?.firstTimestamp ?? firstTimestamp),
      lastTimestamp: Math.max(lastTimestamp, before?.lastTimestamp ?? 0),
    });
  }
  const rows = [...counts.values()].toSorted((left, right) => right.letters - left.letters);
  if (rows.length === 0) invocation.note('No group has dead letters');
  const text = rowsText(invocation.form, rows, {
    GROUP: ({ group }) => group,
    'DEAD LETTERS': ({ letters }) => String(letters),
    FIRST: ({ firstTimestamp }) => showTime(firstTimestamp),
    LAST: ({ lastTimestamp }) => showTime(lastTimestamp),
  });
  invocation.print(text);
}

async function countIn({ direct, inspector }: Masters, address: string, topic: string) {
  const queues = (await direct.findTopicStatus(address, topic, {})) ?? [];
  const oldest = await Promise.all(
    queues
      .filter(({ offsetMax, offsetMin }) => offsetMax > offsetMin)
      .map(async (queue) => {
        const stretch = { from: queue.offsetMin, to: queue.offsetMin + 1 };
        const [first] = await inspector.readMessages(address, queue, stretch);
        return first?.storeTimestamp ?? queue.lastUpdateTimestamp;
      }),
  );
  return {
    topic,
    letters: queues.reduce((sum, { offsetMax, offsetMin }) => sum + offsetMax - offsetMin, 0),
    firstTimestamp: Math.min(...oldest),
    lastTimestamp: Math.max(0, ...queues.map(({ lastUpdateTimestamp }) => lastUpdateTimestamp)),
  };
}

interface LetterRow extends MessageForm {
  readonly originTopic: string;
  readonly failures: number;
  /** What the group allows now, on the letter's broker; null if it has no such group any more. */
  readonly retriesMax: number | null;
  readonly isSentAgain: boolean;
}

const columns: Columns<LetterRow> = {
  'GIVEN UP': ({ storeTimestamp }) => showTime(storeTimestamp),
  'MESSAGE ID': ({ messageId }) => showText(messageId),
  TOPIC: ({ originTopic }) => showText(originTopic),
  WHY: showReason,
  'SENT AGAIN': (row) => (row.isSentAgain ? 'yes' : 'no'),
  KEYS: ({ keys }) => showText(keys.join(' ') || '-'),
  BODY: (row) => {
    const text = bodyLine(row);
    return text.length <= BODY_LENGTH_MAX ? text : `${text.slice(0, BODY_LENGTH_MAX)}…`;
  },
};

/** A consumer may give a message up earlier than its group would. */
function showReason({ failures, retriesMax }: LetterRow): string {
  const failed = `failed ${showTimes(failures)}`;
  if (retriesMax === null) return failed;
  const allowed = `${retriesMax} retries allowed`;
  return failures <= retriesMax
    ? `${failed}, given up early (${allowed})`
    : `${failed} (${allowed})`;
}

/** Prints the newest dead letters of a group, the newest last. */
export async function listDeadLetters(
  invocation: Invocation,
  group: string,
  { count = COUNT }: { readonly count?: number | undefined },
): Promise<void> {
  await using masters = await Masters.find(invocation, {});
  const queues = await requireLetterQueues(masters, group);
  const letters = await newestLetters(masters, queues, count);
  const places = await placesOf(masters, group);
  const rows = await Promise.all(
    letters.map(async (letter): Promise<LetterRow> => {
      const place = places.find(({ master }) => master.brokerName === letter.brokerName);
      return {
        ...messageForm(letter),
        originTopic: originOf(letter),
        failures: failuresOf(letter),
        retriesMax: place?.config?.retryMaxTimes ?? null,
        isSentAgain: await isSentAgain(masters, letter),
      };
    }),
  );
  invocation.print(rowsText(invocation.form, rows, columns));
  const all = queues.reduce((sum, { offsetMax, offsetMin }) => sum + offsetMax - offsetMin, 0);
  if (all > rows.length) invocation.note(`The newest ${rows.length} of ${all}: --count shows more`);
}

async function newestLetters(
  { inspector }: Masters,
  queues: readonly LetterQueue[],
  count: number,
): Promise<ReceivedMessage[]> {
  const read = ({ address, ...queue }: LetterQueue): Promise<ReceivedMessage[]> =>
    inspector.readMessages(address, queue, newestOf(queue, count));
  return (await Promise.all(queues.map(read)))
    .flat()
    .toSorted((left, right) => left.storeTimestamp - right.storeTimestamp)
    .slice(-count);
}

function newestOf({ offsetMax, offsetMin }: QueueStatus, count: number) {
  return { from: Math.max(offsetMin, offsetMax - count), to: offsetMax };
}

export async function viewDeadLetter(
  invocation: Invocation,
  {
    group,
    id,
    save,
  }: { readonly group: string; readonly id: string; readonly save: string | undefined },
): Promise<void> {
  await using masters = await Masters.find(invocation, {});
  await requireLetterQueues(masters, group);
  const [first, ...others] = await requireLetters(invocation, group, [id]);
  if (first !== undefined) await showOrSave(invocation, [first, ...others], save);
}
