/** Turns the outcome of a request into its answer, which may be sent long after the dispatch. */
import {
  ANSWER_FLAG,
  brokerRequests,
  type Command,
  FATE_FIELD,
  Failure,
  fateOfAnswer,
  isOneway,
  JAVA,
  languageName,
  MalformedFrame,
  type RequestRow,
  responseCodes,
} from '../../protocol/mod.ts';
import { DiskError, NetworkError, type Runtime } from '../../runtime/mod.ts';
import type { Channel } from './channel.ts';
import { type Outgoing, toCommand } from './command-to-send.ts';

/** The answer for a bug. It has no details, because an exception may quote other clients' data. */
export const INTERNAL_ERROR = {
  code: responseCodes.SYSTEM_ERROR,
  remark: 'Cannot serve the request: the server had an internal error, which its log describes',
} as const;

const sendCodes: ReadonlySet<number | undefined> = new Set(
  Object.values<RequestRow>(brokerRequests)
    .filter(({ statesFate }) => statesFate)
    .map(({ code }) => code),
);

/** Answers in the request's serialization, because a JSON client may not understand binary headers. */
export function answer(
  command: Pick<Command, 'flag' | 'opaque' | 'serialization'> &
    Partial<Pick<Command, 'code' | 'language'>>,
  outcome: Outgoing,
  connection: Pick<Channel, 'send'>,
): void {
  if (isOneway(command)) return;
  const isRefusedSend = outcome.code !== responseCodes.SUCCESS && sendCodes.has(command.code);
  if (isRefusedSend && takesAnyAnswerForSuccess(command)) return;
  const stated = isRefusedSend ? withFate(outcome) : outcome;
  connection.send(toCommand(stated, command.opaque, ANSWER_FLAG, command.serialization));
}

/**
 * The Go client treats every answer to a send-back as a success, and would lose the message. Without
 * an answer it keeps the message and tries again.
 */
function takesAnyAnswerForSuccess({ code, language = JAVA }: Partial<Command>): boolean {
  return code === brokerRequests.CONSUMER_SEND_MSG_BACK.code && languageName(language) === 'GO';
}

function withFate(refusal: Outgoing): Outgoing {
  const fate = refusal.fate ?? fateOfAnswer(refusal);
  return { ...refusal, fields: { ...refusal.fields, [FATE_FIELD]: fate } };
}

/** The answer for a refusal, or a disk or network error. Undefined for other errors (bugs). */
export function refusalOf(error: unknown): Outgoing | undefined {
  if (error instanceof Failure) {
    return { code: error.code, remark: error.message, fields: error.fields, fate: error.fate };
  }
  if (!(error instanceof DiskError) && !(error instanceof NetworkError)) return undefined;
  return { code: responseCodes.SYSTEM_ERROR, remark: error.message };
}

/** The answer for any error of a request. Logs disk and network errors. Bugs go to `internalErrors`. */
export function refusalFor(
  { internalErrors, log }: Pick<Runtime, 'internalErrors' | 'log'>,
  request: string,
  error: unknown,
): Outgoing {
  if (error instanceof MalformedFrame) {
    return { code: responseCodes.SYSTEM_ERROR, remark: error.message };
  }
  const refusal = refusalOf(error);
  if (refusal === undefined) internalErrors.contain(request, error);
  else if (!(error instanceof Failure)) log.error('A request failed', { request, error });
  return refusal ?? INTERNAL_ERROR;
}
