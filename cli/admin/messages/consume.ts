/** `gantry admin consume`: prints the messages of a topic as they arrive. */

import * as admin from '../../../admin/mod.ts';
import { CommandError } from '../../../runtime/command/mod.ts';
import { RowStream } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { showTime } from '../times.ts';
import { messageColumns, messageForm } from './message-form.ts';

export async function consume(
  invocation: Invocation,
  request: admin.ConsumeRequest,
): Promise<void> {
  const { topic, count, timeoutMs = 0 } = request;
  const rows = new RowStream(invocation, messageColumns);
  const listener: admin.ConsumeListener = {
    signal: invocation.interruption(),
    onStart: () => {
      invocation.note(introduction(request));
      invocation.wait(`Waiting for messages of ${topic}`);
    },
    onMessage: (message) => rows.add(messageForm(message)),
    onError: ({ message }) => invocation.note(`${message}; trying again`),
  };
  const { endedBy, messages } = await withConnection(invocation, (connection) =>
    admin.consumeMessages(connection, request, listener).catch((error: unknown) => {
      throw withResetAdvice(error, request, invocation.gantry);
    }),
  );
  if (count === undefined || endedBy === 'count') return;
  const received = `${messages} of ${count} messages came`;
  if (endedBy === 'signal') throw new CommandError('Interrupted', received);
  throw new CommandError('NotReady', `${received}, then none for ${timeoutMs / 1000} s`);
}

function introduction({
  topic,
  group,
  from = 'first',
  count,
  timeoutMs,
}: admin.ConsumeRequest): string {
  const starts = { first: 'its first message', last: 'what comes next' } as const;
  const start =
    typeof from === 'string' ? starts[from] : `what came since ${showTime(from.getTime())}`;
  const action =
    group === undefined
      ? `Reading ${topic} from ${start}, in no group`
      : `Consuming ${topic} in group ${group}`;
  const ends = [
    ...(count === undefined ? [] : [count === 1 ? '1 message' : `${count} messages`]),
    ...(timeoutMs === undefined ? [] : [`${timeoutMs / 1000} s without one`]),
    'Ctrl-C',
  ];
  return `${action}; ends with ${ends.join(' or ')}`;
}

function withResetAdvice(
  error: unknown,
  { topic, group, from = 'first' }: admin.ConsumeRequest,
  gantry: string,
): unknown {
  if (!(error instanceof admin.AdminError) || error.code !== 'GroupHasOffsets') return error;
  const to = typeof from === 'string' ? from : `"${showTime(from.getTime())}"`;
  const reset = `\`${gantry} admin group reset ${group} -t ${topic} --to ${to}\``;
  const message = `${error.message}: leave out --from to go on from there, or move the group first with ${reset}`;
  return new admin.AdminError(error.code, message, { cause: error });
}
