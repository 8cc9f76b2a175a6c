/** `gantry admin message view|query`. */

import { isUtf8 } from 'node:buffer';
import { writeFile } from 'node:fs/promises';
import * as admin from '../../../admin/mod.ts';
import type { PageQuery, ReceivedMessage } from '../../../client/mod.ts';
import { CommandError } from '../../../runtime/command/mod.ts';
import { showText } from '../../../runtime/mod.ts';
import { jsonText, RowStream, rowsText, table } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { messageColumns, messageForm, messageLines } from './message-form.ts';

export interface ViewOptions {
  readonly topic?: string | undefined;
  /** A new file that receives only the body; `-` is standard output. */
  readonly save?: string | undefined;
}

export interface QueryOptions {
  readonly topic: string;
  readonly key?: string | undefined;
  readonly tag?: string | undefined;
  readonly all?: boolean | undefined;
  readonly count?: number | undefined;
  /** The range of store times. */
  readonly from?: Date | undefined;
  readonly to?: Date | undefined;
}

export async function viewMessage(
  invocation: Invocation,
  id: string,
  { topic, save }: ViewOptions,
): Promise<void> {
  const [first, ...others] = await withConnection(invocation, async (it) =>
    admin.withPlainBodies(it, await admin.requireMessages(it, { id, topic })),
  );
  if (first !== undefined) await showOrSave(invocation, [first, ...others], save);
}

export async function queryMessages(
  invocation: Invocation,
  { topic, key, tag, all, count, from, to }: QueryOptions,
): Promise<void> {
  const [by, text] = tag === undefined ? (['key', key] as const) : (['tag', tag] as const);
  if (text === undefined) throw new CommandError('Usage', 'Say what to find: --key or --tag');
  const times = { fromTimestamp: from?.getTime(), toTimestamp: to?.getTime() };
  const query = { topic, key: text, by, messagesMax: count, ...times };
  const printed = await withConnection(invocation, (it) =>
    (all === true ? printAllPages : printFirstPage)(invocation, it, query),
  );
  if (printed > 0) return;
  throw new CommandError('NotFound', `Topic "${topic}" has no message with ${by} "${text}"`);
}

async function printFirstPage(
  invocation: Invocation,
  connection: admin.Connection,
  query: PageQuery,
): Promise<number> {
  const found =
    query.by === 'key'
      ? await admin.findMessagesByKey(connection, query)
      : (await admin.findMessagePage(connection, query)).messages;
  if (found.length === 0) return 0;
  const shown = await admin.withPlainBodies(connection, found);
  invocation.print(rowsText(invocation.form, shown.map(messageForm), messageColumns));
  if (admin.mayBeCut(found)) invocation.note('There may be more: see --all, or --from and --to');
  return found.length;
}

async function printAllPages(
  invocation: Invocation,
  connection: admin.Connection,
  query: PageQuery,
): Promise<number> {
  const rows = new RowStream(invocation, messageColumns);
  let printed = 0;
  let after: PageQuery['after'];
  do {
    const { messages, next } = await admin.findMessagePage(connection, { ...query, after });
    for (const message of messages) {
      rows.add(messageForm(await admin.withPlainBody(connection, message)));
    }
    printed += messages.length;
    after = next;
  } while (after !== undefined);
  return printed;
}

export async function showOrSave(
  invocation: Invocation,
  found: readonly [ReceivedMessage, ...ReceivedMessage[]],
  save: string | undefined,
): Promise<void> {
  if (save === undefined) printMessages(invocation, found);
  else if (save === '-') writeBody(found[0]);
  else await saveBody(invocation, found[0], save);
}

function printMessages(invocation: Invocation, found: readonly ReceivedMessage[]): void {
  if (invocation.form === 'json') {
    invocation.print(jsonText(found.map(messageForm)));
    return;
  }
  const texts = found.map((message) => {
    const [head = ['', ''], ...others] = messageLines(messageForm(message));
    const rows = [...others, ['body', `${message.body.length} bytes:`]];
    return `${table(head, rows)}\n\n${bodyText(message.body)}`;
  });
  invocation.print(texts.join('\n\n'));
}

/** Writes the body to stdout. `kubectl gantry` needs this, because a file would stay in the pod. */
function writeBody({ body }: ReceivedMessage): void {
  if (process.stdout.isTTY) {
    throw new CommandError('Usage', 'Standard output is this terminal: say > FILE, or --save FILE');
  }
  process.stdout.write(body);
}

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

const CHARACTERS_MAX = 4000;
const LINES_MAX = 60;
const BYTES_MAX = 256;
const LINE_BYTES = 16;

/**
 * Formats the body of a message for a terminal: text keeps its line breaks, anything else becomes a
 * hex dump. Control characters are escaped. A long body is cut, and a last line says so.
 */
export function bodyText(body: Buffer): string {
  return isText(body) ? textOf(body.toString()) : bytesOf(body);
}

function isText(body: Buffer): boolean {
  return isUtf8(body) && !body.some((byte) => byte < 0x20 && !LAYOUT.has(byte));
}

const LAYOUT: ReadonlySet<number> = new Set([0x09, 0x0a, 0x0d]);

function textOf(text: string): string {
  const lines = text.slice(0, CHARACTERS_MAX).split(/\r?\n/);
  const isCut = text.length > CHARACTERS_MAX || lines.length > LINES_MAX;
  const end = isCut ? [`… cut, ${text.length} characters in all: --save FILE writes them`] : [];
  return [...lines.slice(0, LINES_MAX).map(showLine), ...end].join('\n');
}

/** Escapes control characters, except tabs, which keep tables readable. */
function showLine(line: string): string {
  return line.split('\t').map(showText).join('\t');
}

function bytesOf(body: Buffer): string {
  const lines = [];
  for (let at = 0; at < Math.min(body.length, BYTES_MAX); at += LINE_BYTES) {
    const part = body.subarray(at, at + LINE_BYTES);
    const hex = (part.toString('hex').match(/../g) ?? []).join(' ').padEnd(LINE_BYTES * 3);
    const letters = part.toString('latin1').replace(/[^ -~]/g, '.');
    lines.push(`${at.toString(16).padStart(4, '0')}  ${hex} ${letters}`);
  }
  if (body.length > BYTES_MAX) {
    lines.push(`… cut, ${body.length} bytes in all: --save FILE writes them`);
  }
  return lines.join('\n');
}
