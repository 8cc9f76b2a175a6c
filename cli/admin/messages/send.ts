/** `gantry admin send`: prints a row for each message as soon as it is stored. */

import { open } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import type { SendResult } from '../../../client/mod.ts';
import { CommandError } from '../../../runtime/command/mod.ts';
import { RowStream } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';

const columns: Columns<ReturnType<typeof sentRow>> = {
  'MESSAGE ID': ({ messageId }) => messageId,
  QUEUE: ({ brokerName, queueId }) => `${brokerName}:${queueId}`,
  OFFSET: ({ queueOffset }) => String(queueOffset),
  STATUS: ({ status }) => status,
};

export async function send(invocation: Invocation, request: admin.SendRequest): Promise<void> {
  const { count } = request;
  const signal = invocation.interruption();
  const rows = new RowStream(invocation, columns);
  let sent = 0;
  try {
    await withConnection(invocation, async (connection) => {
      for await (const result of admin.sendMessages(connection, request, signal)) {
        rows.add(sentRow(result));
        const handle = result.recallHandle;
        if (handle !== undefined && count === 1) {
          invocation.note(`To take it back: ${invocation.gantry} admin delayed recall ${handle}`);
        }
        sent++;
      }
    });
  } catch (error) {
    if (sent > 0) invocation.note(`${sent} of ${count} messages are sent`);
    throw error;
  }
  if (sent < count) throw new CommandError('Interrupted', `${sent} of ${count} messages are sent`);
  if (count > 1) invocation.note(`${sent} messages are sent`);
}

function sentRow({ queue, ...result }: SendResult) {
  const { messageId, offsetMessageId, queueOffset, recallHandle = null, status } = result;
  return { messageId, offsetMessageId, ...queue, queueOffset, status, recallHandle };
}

export interface BodyOptions {
  readonly body?: string | undefined;
  /** The file to read; `-` is standard input. */
  readonly file?: string | undefined;
}

/** Reading stops just above this size. The client then refuses the message as too large. */
const BYTES_MAX = 8_388_608;

export async function readBody(
  { body, file }: BodyOptions,
  input: Readable,
): Promise<string | Buffer> {
  if (body !== undefined && file !== undefined) {
    throw new CommandError('Usage', 'Say either --body or --file, not both');
  }
  if (body !== undefined) return body;
  if (file === undefined || file === '-') {
    const piped = await readAll(input);
    if (piped.length > 0) return piped;
    throw new CommandError('Usage', 'Standard input is empty: give the body with --body or --file');
  }
  try {
    await using opened = await open(file);
    return await readAll(opened.createReadStream({ autoClose: false }));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const why = code === 'ENOENT' ? 'there is no such file' : message;
    throw new CommandError('NotFound', `Cannot read ${file}: ${why}`, { cause: error });
  }
}

async function readAll(input: Readable): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of input) {
    const part = Buffer.from(chunk as Buffer);
    chunks.push(part);
    bytes += part.length;
    if (bytes > BYTES_MAX) break;
  }
  return Buffer.concat(chunks);
}
