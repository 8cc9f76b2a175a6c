/** The errors of the HTTP interface. Their codes are those of gRPC, and a few that only HTTP needs. */
import type { HttpCall, RefusalStatus, ResponseHeaders } from '../../network/grpc/mod.ts';
import { INTERNAL_ERROR } from '../../network/remoting/mod.ts';
import type { Fate } from '../../protocol/mod.ts';
import type { Status } from '../api/messages.ts';
import { CODE, codeName } from '../api/status.ts';

export interface HttpError {
  readonly status: keyof typeof HTTP_ERRORS;
  readonly code: string;
  readonly message: string;
  readonly headers?: ResponseHeaders;
  /** Only for a send. */
  readonly fate?: Fate | undefined;
}

interface ErrorRow {
  readonly doc: string;
  readonly headers?: ResponseHeaders;
}

const RETRY = { 'retry-after': '1' };

const rows = {
  400: { doc: 'The request is malformed, or a message does not fit its topic.' },
  401: {
    doc: 'The caller has not signed in.',
    headers: { 'www-authenticate': 'Basic realm="gantry", charset="UTF-8", Bearer realm="gantry"' },
  },
  403: { doc: 'The user lacks a right, the request comes from a web page, or HTTP is off.' },
  404: { doc: 'The topic, the consumer group or the path does not exist.' },
  405: { doc: 'The path has another method.' },
  408: { doc: 'The request takes too long to arrive.' },
  413: { doc: 'The body is too large.' },
  415: { doc: 'The body is compressed, or is a batch of CloudEvents.' },
  429: { doc: 'A quota or a limit is reached. Try again later.', headers: RETRY },
  431: { doc: 'The address and the headers are too large.' },
  500: { doc: 'The server has a bug.' },
  501: { doc: 'The broker lacks a feature.' },
  503: { doc: 'A broker has failed. For a send, see `fate`.', headers: RETRY },
  504: { doc: 'A broker is too slow. For a send, see `fate`.', headers: RETRY },
} as const;

export const HTTP_ERRORS: Readonly<Record<keyof typeof rows, ErrorRow>> = rows;

export const JSON_HEADERS: ResponseHeaders = { 'content-type': 'application/json' };

export const CODES_OF_TRANSPORT: Readonly<Record<RefusalStatus, string>> = {
  400: 'BAD_REQUEST',
  408: 'REQUEST_TIMEOUT',
  413: 'PAYLOAD_TOO_LARGE',
  429: 'TOO_MANY_REQUESTS',
  431: 'REQUEST_HEADER_FIELDS_TOO_LARGE',
};

/** Exceptions to the rule that the first three digits of a gRPC code are its HTTP status. */
const STATUSES = new Map<number, HttpError['status']>([
  [CODE.MESSAGE_BODY_EMPTY, 400],
  [CODE.MESSAGE_PROPERTIES_TOO_LARGE, 400],
  [CODE.INTERNAL_SERVER_ERROR, 503],
  [CODE.HA_NOT_AVAILABLE, 503],
]);

export function errorOf({ code, message }: Status): HttpError {
  const usual = STATUSES.get(code) ?? (Math.floor(code / 100) as HttpError['status']);
  return { status: message === INTERNAL_ERROR.remark ? 500 : usual, code: codeName(code), message };
}

export function answerError(call: HttpCall, error: HttpError): void {
  const { headers, body } = encodeError(error);
  call.answer(error.status, headers, body);
}

export function encodeError(error: HttpError): { headers: ResponseHeaders; body: string } {
  const { status, code, message, headers, fate } = error;
  const all = {
    ...JSON_HEADERS,
    // Stops browsers from guessing the type, because the message may quote the client's text.
    'x-content-type-options': 'nosniff',
    ...HTTP_ERRORS[status].headers,
    ...headers,
  };
  return { headers: all, body: `${JSON.stringify({ code, message, fate })}\n` };
}
