/** Turns the outcome of a request into its answer, which may be sent long after the dispatch. */
import { ANSWER_FLAG, type Command, Failure, isOneway, responseCodes } from '../protocol/mod.ts';
import { DiskError, type Log, NetworkError } from '../runtime/mod.ts';
import type { Channel } from './channel.ts';
import { type Outgoing, toCommand } from './command-to-send.ts';

/**
 * Uses the serialization of the request: a client that sends JSON may not understand the binary
 * form.
 */
export function answer(
  command: Pick<Command, 'flag' | 'opaque' | 'serialization'>,
  outcome: Outgoing,
  connection: Pick<Channel, 'send'>,
): void {
  if (isOneway(command)) return;
  connection.send(toCommand(outcome, command.opaque, ANSWER_FLAG, command.serialization));
}

/**
 * The answer for a refusal, or for a disk or network that failed. Undefined for any other error: it
 * is a bug.
 */
export function refusalOf(error: unknown): Outgoing | undefined {
  if (error instanceof Failure) {
    return { code: error.code, remark: error.message, fields: error.fields };
  }
  if (!(error instanceof DiskError) && !(error instanceof NetworkError)) return undefined;
  return { code: responseCodes.SYSTEM_ERROR, remark: error.message };
}

/** Like `refusalOf`, and logs a failed disk or network. A bug is thrown on, and ends the process. */
export function refusalFor(log: Log, request: string, error: unknown): Outgoing {
  const refusal = refusalOf(error);
  if (refusal === undefined) throw error;
  if (!(error instanceof Failure)) log.error('A request failed', { request, error });
  return refusal;
}
