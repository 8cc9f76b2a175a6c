/** `gantry admin message view|query`: finds single stored messages. */
import { writeFile } from 'node:fs/promises';
import { MessageSearch, type ReceivedMessage } from '../../../client/mod.ts';
import { CommandError } from '../../command-error.ts';
import { table } from '../../output.ts';
import type { Invocation } from '../invocation.ts';
import { rowsText } from '../rows.ts';
import { bodyText } from './body-text.ts';
import { messageColumns, messageForm, messageLines } from './message-form.ts';

export interface ViewOptions {
  readonly topic?: string | undefined;
  /** A new file for the body alone; `-` is standard output. */
  readonly save?: string | undefined;
}

/** Finds a message by either of its ids. The id that the producer made also needs the topic. */
export async function viewMessage(
  invocation: Invocation,
  id: string,
  { topic, save }: ViewOptions,
): Promise<void> {
  const { runtime, nameServers } = invocation;
  invocation.wait(`Asking ${nameServers.join(', ')}`);
  await using search = MessageSearch.start(runtime, { nameServers });
  const found = await requireMessages(search, id, topic);
  await showOrSave(invocation, found, save);
}

/** Prints the messages, or saves the body of the first one. */
export async function showOrSave(
  invocation: Invocation,
  found: readonly [ReceivedMessage, ...ReceivedMessage[]],
  save: string | undefined,
): Promise<void> {
  if (save === undefined) printMessages(invocation, found);
  else if (save === '-') writeBody(found[0]);
  else await saveBody(invocation, found[0], save);
}

/** Prints everything about each message, with its body below. */
function printMessages(invocation: Invocation, found: readonly ReceivedMessage[]): void {
  if (invocation.form === 'json') {
    invocation.print(JSON.stringify(found.map(messageForm), undefined, 2));
    return;
  }
  const texts = found.map((message) => {
    const [head = ['', ''], ...others] = messageLines(messageForm(message));
    const rows = [...others, ['body', `${message.body.length} bytes:`]];
    return `${table(head, rows)}\n\n${bodyText(message.body)}`;
  });
  invocation.print(texts.join('\n\n'));
}

/** For a pipe or a file, as with `kubectl gantry admin`, which runs on another machine. */
function writeBody({ body }: ReceivedMessage): void {
  if (process.stdout.isTTY) {
    throw new CommandError('Usage', 'Standard output is this terminal: say > FILE, or --save FILE');
  }
  process.stdout.write(body);
}

/** Never writes over a file. */
async function saveBody(
  invocation: Invocation,
  { body }: ReceivedMessage,
  file: string,
): Promise<void> {
  try {
    await writeFile(file, body, { flag: 'wx' });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const why = code === 'EEXIST' ? 'there is such a file already' : message;
    throw new CommandError('Failed', `Cannot save the body in ${file}: ${why}`, { cause: error });
  }
  invocation.note(`The body is in ${file}: ${body.length} bytes`);
}

/** There are several if a send was retried. */
export async function requireMessages(
  search: MessageSearch,
  id: string,
  topic: string | undefined,
): Promise<readonly [ReceivedMessage, ...ReceivedMessage[]]> {
  const [first, ...others] = await findMessages(search, id, topic);
  if (first !== undefined) return [first, ...others];
  const more =
    topic === undefined
      ? '; one that a producer made needs --topic too'
      : '; one that still waits is shown by `delayed list` or `transaction list`';
  throw new CommandError('NotFound', `There is no message with id ${id}${more}`);
}

/** An id that a broker made, with an address of IPv4 or IPv6. */
const OFFSET_ID = /^(?:[\da-f]{32}|[\da-f]{56})$/i;

async function findMessages(
  search: MessageSearch,
  id: string,
  topic: string | undefined,
): Promise<ReceivedMessage[]> {
  const byProducer = topic === undefined ? [] : await search.findById(topic, id);
  // Producers may choose any id.
  if (byProducer.length > 0 || (topic !== undefined && !OFFSET_ID.test(id))) return byProducer;
  const stored = await search.findByOffsetId(id);
  return stored === undefined ? [] : [stored];
}

export interface QueryOptions {
  readonly topic: string;
  readonly key: string;
  readonly count?: number | undefined;
  /** When they were stored. */
  readonly from?: Date | undefined;
  readonly to?: Date | undefined;
}

/** Prints the messages of a topic that have a key. */
export async function queryMessages(
  invocation: Invocation,
  { topic, key, count, from, to }: QueryOptions,
): Promise<void> {
  const { runtime, nameServers, form } = invocation;
  invocation.wait(`Asking ${nameServers.join(', ')}`);
  await using search = MessageSearch.start(runtime, { nameServers });
  const found = await search.findByKey({
    topic,
    key,
    messagesMax: count,
    fromTimestamp: from?.getTime(),
    toTimestamp: to?.getTime(),
  });
  if (found.length === 0) {
    throw new CommandError('NotFound', `Topic "${topic}" has no message with key "${key}"`);
  }
  invocation.print(rowsText(form, found.map(messageForm), messageColumns));
}
