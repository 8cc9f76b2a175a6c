/** `gantry admin dead-letter count|list|view`. */

import * as admin from '../../../admin/mod.ts';
import { type Columns, showYesOrNo } from '../../../admin/operations/mod.ts';
import { CommandError } from '../../../command/mod.ts';
import { showText } from '../../../runtime/mod.ts';
import { DEFAULT_ROWS, rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { bodyLine, type MessageForm, messageForm } from '../messages/message-form.ts';
import { showOrSave } from '../messages/search.ts';
import { showTime, showTimes } from '../times.ts';

const BODY_LENGTH_MAX = 40;

type LetterRow = MessageForm & Omit<admin.DeadLetter, 'message'>;

export interface ViewOptions {
  readonly group: string;
  readonly id: string;
  readonly save: string | undefined;
}

const countColumns: Columns<admin.DeadLetterCount> = {
  GROUP: ({ group }) => group,
  'DEAD LETTERS': ({ letters }) => String(letters),
  FIRST: ({ firstTimestamp }) => showTime(firstTimestamp),
  LAST: ({ lastTimestamp }) => showTime(lastTimestamp),
};

const letterColumns: Columns<LetterRow> = {
  'GIVEN UP': ({ givenUpTimestamp }) => showTime(givenUpTimestamp),
  'MESSAGE ID': ({ messageId }) => showText(messageId),
  TOPIC: ({ originTopic }) => showText(originTopic),
  WHY: showReason,
  'SENT AGAIN': ({ isSentAgain }) => showYesOrNo(isSentAgain),
  KEYS: ({ keys }) => showText(keys.join(' ') || '-'),
  BODY: (row) => {
    const text = bodyLine(row);
    return text.length <= BODY_LENGTH_MAX ? text : `${text.slice(0, BODY_LENGTH_MAX)}…`;
  },
};

export async function countDeadLetters(invocation: Invocation): Promise<void> {
  const counts = await withConnection(invocation, admin.countDeadLetters);
  if (counts.length === 0) invocation.note('No group has dead letters');
  invocation.print(rowsText(invocation.form, counts, countColumns));
}

export async function listDeadLetters(
  invocation: Invocation,
  group: string,
  { count = DEFAULT_ROWS }: { readonly count?: number | undefined },
): Promise<void> {
  const { letters, total } = await withConnection(invocation, (it) =>
    admin.listDeadLetters(it, group, { count }),
  );
  if (total === 0) throw new CommandError('NotFound', `Group "${group}" has no dead letters`);
  const rows = letters.map(({ message, ...letter }) => ({ ...messageForm(message), ...letter }));
  invocation.print(rowsText(invocation.form, rows, letterColumns));
  if (total > rows.length) {
    invocation.note(`The newest ${rows.length} of ${total}: --count shows more`);
  }
}

export async function viewDeadLetter(
  invocation: Invocation,
  { group, id, save }: ViewOptions,
): Promise<void> {
  const [first, ...others] = await withConnection(invocation, (it) =>
    admin.requireDeadLetters(it, group, id),
  );
  if (first !== undefined) await showOrSave(invocation, [first, ...others], save);
}

/** Describes why the letter is dead. A consumer may give up before the group's retry limit. */
function showReason({ failures, retriesMax }: LetterRow): string {
  const failed = `failed ${showTimes(failures)}`;
  if (retriesMax === null) return failed;
  const allowed = `${retriesMax} retries allowed`;
  return failures <= retriesMax
    ? `${failed}, given up early (${allowed})`
    : `${failed} (${allowed})`;
}
