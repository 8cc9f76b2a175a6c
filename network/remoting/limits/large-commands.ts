/** Keeps commands that are too large away from the code that would decode their bodies. */
import {
  bodyLimits,
  type Command,
  findBodyExcess,
  type HeaderScan,
  NO_BODY,
  REQUEST_HEADER_MAX,
  responseCodes,
} from '../../../protocol/mod.ts';
import type { Dispatcher } from '../dispatcher.ts';

/** Clients describe themselves in their answers, with a list of their queues and a dump of threads. */
const ANSWER_LIMIT = { ...bodyLimits.list, ...bodyLimits.frame };

/** Whether a fast handler may take the frame at `start`. Such handlers read no JSON in a body. */
export function hasAllowedSize(scan: HeaderScan, start: number, dispatcher: Dispatcher): boolean {
  if (scan.bodyStart - start > REQUEST_HEADER_MAX.bytes) return false;
  const bytes = scan.bodyEnd - scan.bodyStart;
  if (bytes <= bodyLimits.small.bytesMax) return true;
  return bytes <= (dispatcher.findBodyLimit?.(scan.code)?.bytesMax ?? 0);
}

/** The answer of a client, or a refusal in its place if it is too large. */
export function limitedAnswer(answer: Command): Command {
  const reason = findBodyExcess(answer.body, ANSWER_LIMIT);
  if (reason === undefined) return withOwnBody(answer);
  const remark = `Cannot read the answer of the client: ${reason}`;
  return { ...answer, code: responseCodes.SYSTEM_ERROR, remark, body: NO_BODY };
}

/** Handlers may keep the body beyond this turn, so the body must be a copy. */
export function withOwnBody(command: Command): Command {
  return command.body.length === 0 ? command : { ...command, body: Buffer.from(command.body) };
}
