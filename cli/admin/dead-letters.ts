/** `gantry admin dead-letter …`. */
import * as admin from '../../admin/mod.ts';
import { type Columns, showYesOrNo } from '../../admin/operations/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { showText } from '../../runtime/mod.ts';
import { DEFAULT_ROWS, RowStream, rowsText } from '../table.ts';
import { timeArgument, wholeNumber } from './arguments.ts';
import {
  argument,
  argumentOf,
  type CommandTable,
  type Consent,
  command,
  flag,
  option,
  word,
} from './command-table.ts';
import { withConnection } from './connection.ts';
import type { Invocation } from './invocation.ts';
import { bodyLine, type MessageForm, messageForm } from './messages/message-form.ts';
import { showOrSave } from './messages/search.ts';
import { showTime, showTimes } from './times.ts';

const COUNT_MAX = 10_000;

const group = argument('<group>', 'the group that failed to consume them');

export const deadLetterCommands: CommandTable = {
  count: command({
    doc: 'show which groups have dead letters, how many and since when',
    isWatched: true,
    run: countDeadLetters,
  }),
  list: command({
    doc: 'show the newest dead letters of a group, with why and when, and whether they were sent again',
    arguments: { group },
    options: {
      count: option('--count <count>', 'so many, 20 when left out', wholeNumber(1, COUNT_MAX)),
    },
    run: (it, { group: name, ...options }) => listDeadLetters(it, name, options),
  }),
  view: command({
    doc: 'show one dead letter with its properties and body',
    arguments: { group, id: argument('<id>', 'the id from its producer, or from its broker') },
    options: {
      save: word(
        '--save <file>',
        'save its body in this new file, byte for byte; - for standard output',
      ),
    },
    run: viewDeadLetter,
  }),
  send: command({
    doc: 'send dead letters again to their topics, each once: after an interruption the same command goes on',
    arguments: { group, ids: argumentOf<readonly string[]>('[id...]', 'these') },
    options: {
      all: flag('--all', 'all of the group'),
      topic: word('-t, --topic <topic>', 'those that came from this topic'),
      from: option('--from <time>', 'those given up at this time or later', timeArgument),
      to: option('--to <time>', 'those given up before', timeArgument),
      trustOrigin: word(
        '--trust-origin <topic>',
        'send letters that name this topic even if nothing proves that they came from it',
      ),
    },
    asks: true,
    run: (it, { group: name, ...selection }, consent) =>
      sendDeadLetters(it, name, selection, consent),
  }),
};

const CELL_LENGTH_MAX = 40;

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
  BODY: (row) => shorten(bodyLine(row)),
  ERROR: ({ error }) => shorten(showText(error ?? '-')),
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

function shorten(text: string): string {
  return text.length <= CELL_LENGTH_MAX ? text : `${text.slice(0, CELL_LENGTH_MAX)}…`;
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

/** Either `ids`, or `all`, or a filter. */
export interface Selection extends admin.DeadLetterFilter {
  readonly ids: readonly string[];
  readonly all?: boolean | undefined;
  readonly trustOrigin?: string | undefined;
}

const CONTINUE_ADVICE = 'The same command goes on from there, and sends none twice';

const resultColumns: Columns<ReturnType<typeof resultRow>> = {
  'MESSAGE ID': ({ messageId }) => showText(messageId),
  TOPIC: ({ topic }) => showText(topic),
  OUTCOME: ({ outcome }) => outcome,
  DETAIL: ({ detail }) => showText(detail),
};

export async function sendDeadLetters(
  invocation: Invocation,
  group: string,
  options: Selection,
  consent: Consent,
): Promise<void> {
  const selection = { ...requireSelection(options), trustedOrigin: options.trustOrigin };
  await withConnection(invocation, async (connection) => {
    const preview = await admin.previewResend(connection, group, selection);
    invocation.stopWaiting();
    const topics = preview.topics.map((topic) => showText(topic)).join(', ');
    await consent(
      preview.countMax === 1
        ? `send a dead letter of ${group} again, to every group that consumes ${topics}`
        : `send up to ${preview.countMax} dead letters of ${group} again, to every group that consumes ${topics}`,
    );
    const signal = invocation.interruption();
    await printResults(invocation, admin.applyResend(connection, preview, signal), signal);
  });
}

function requireSelection({
  ids,
  all = false,
  from,
  to,
  topic,
}: Selection): admin.DeadLetterSelection {
  const isFiltered = from !== undefined || to !== undefined || topic !== undefined;
  if (Number(ids.length > 0) + Number(all) + Number(isFiltered) !== 1) {
    const message = 'Say which to send: their ids, or --all, or some by --topic, --from and --to';
    throw new CommandError('Usage', message);
  }
  return ids.length > 0 ? { ids } : { from, to, topic };
}

async function printResults(
  invocation: Invocation,
  results: AsyncIterable<admin.ResendResult>,
  signal: AbortSignal,
): Promise<void> {
  const rows = new RowStream(invocation, resultColumns);
  const counts = { sent: 0, skipped: 0, refused: 0 };
  const summary = (): string =>
    `${counts.sent} sent again, ${counts.skipped} skipped, ${counts.refused} refused`;
  try {
    for await (const result of results) {
      counts[result.outcome]++;
      rows.add(resultRow(result));
    }
  } catch (error) {
    throw withSummary(error, summary());
  }
  if (signal.aborted) {
    throw new CommandError('Interrupted', `${summary()}, then: Ctrl-C\n${CONTINUE_ADVICE}`);
  }
  if (counts.refused > 0) throw new CommandError('Rejected', summary());
  invocation.note(summary());
}

function withSummary(error: unknown, summary: string): unknown {
  if (!(error instanceof admin.AdminError)) return error;
  const message =
    error.code === 'ResendUnconfirmed'
      ? `${summary}, then: ${error.message}\n${CONTINUE_ADVICE}`
      : `${summary}, then stopped: ${error.message}`;
  return new admin.AdminError(error.code, message, { cause: error });
}

function resultRow(result: admin.ResendResult) {
  const { messageId, topic, outcome } = result;
  return { messageId, topic, outcome, detail: showDetail(result) };
}

function showDetail(result: admin.ResendResult): string {
  switch (result.outcome) {
    case 'sent': {
      const { queue, queueOffset } = result.copy;
      return `${queue.brokerName}:${queue.queueId}, offset ${queueOffset}`;
    }
    case 'skipped':
      return 'it was sent again before';
    case 'refused':
      return result.reason;
  }
}
