/**
 * The status in the body of each response. The status of gRPC itself stays OK.
 *
 * The status has no field for the fate of a failed send's message. A code below
 * 50000 means that it is not stored. With the other codes, the end of the text says it.
 */
import {
  INTERNAL_ERROR,
  type Outgoing,
  RemoteRefusal,
  refusalOf,
} from '../../network/remoting/mod.ts';
import {
  Failure,
  type Fate,
  MalformedFrame,
  type ResponseCodeName,
  responseCodeName,
  responseCodes,
} from '../../protocol/mod.ts';
import { type InternalErrors, NetworkError } from '../../runtime/mod.ts';
import type { Status } from './messages.ts';

export const CODE = {
  OK: 20_000,
  MULTIPLE_RESULTS: 30_000,
  BAD_REQUEST: 40_000,
  ILLEGAL_ACCESS_POINT: 40_001,
  ILLEGAL_TOPIC: 40_002,
  ILLEGAL_CONSUMER_GROUP: 40_003,
  ILLEGAL_MESSAGE_TAG: 40_004,
  ILLEGAL_MESSAGE_KEY: 40_005,
  ILLEGAL_MESSAGE_GROUP: 40_006,
  ILLEGAL_MESSAGE_PROPERTY_KEY: 40_007,
  INVALID_TRANSACTION_ID: 40_008,
  ILLEGAL_MESSAGE_ID: 40_009,
  ILLEGAL_FILTER_EXPRESSION: 40_010,
  ILLEGAL_INVISIBLE_TIME: 40_011,
  ILLEGAL_DELIVERY_TIME: 40_012,
  INVALID_RECEIPT_HANDLE: 40_013,
  MESSAGE_PROPERTY_CONFLICT_WITH_TYPE: 40_014,
  UNRECOGNIZED_CLIENT_TYPE: 40_015,
  MESSAGE_CORRUPTED: 40_016,
  CLIENT_ID_REQUIRED: 40_017,
  ILLEGAL_POLLING_TIME: 40_018,
  ILLEGAL_OFFSET: 40_019,
  ILLEGAL_LITE_TOPIC: 40_020,
  INVALID_CLIENT_PROPERTIES: 40_021,
  UNAUTHORIZED: 40_100,
  FORBIDDEN: 40_300,
  MESSAGE_NOT_FOUND: 40_401,
  TOPIC_NOT_FOUND: 40_402,
  CONSUMER_GROUP_NOT_FOUND: 40_403,
  OFFSET_NOT_FOUND: 40_404,
  PAYLOAD_TOO_LARGE: 41_300,
  MESSAGE_BODY_TOO_LARGE: 41_301,
  MESSAGE_BODY_EMPTY: 41_302,
  TOO_MANY_REQUESTS: 42_900,
  LITE_TOPIC_QUOTA_EXCEEDED: 42_901,
  LITE_SUBSCRIPTION_QUOTA_EXCEEDED: 42_902,
  MESSAGE_PROPERTIES_TOO_LARGE: 43_101,
  INTERNAL_SERVER_ERROR: 50_001,
  HA_NOT_AVAILABLE: 50_002,
  NOT_IMPLEMENTED: 50_100,
  PROXY_TIMEOUT: 50_400,
  MASTER_PERSISTENCE_TIMEOUT: 50_401,
  SLAVE_PERSISTENCE_TIMEOUT: 50_402,
  FAILED_TO_CONSUME_MESSAGE: 60_000,
} as const;

export type CodeName = keyof typeof CODE;

export const OK: Status = { code: CODE.OK, message: 'OK' };
export const NO_MESSAGE: Status = { code: CODE.MESSAGE_NOT_FOUND, message: 'no new message' };

const names = new Map<number, string>(Object.entries(CODE).map(([name, code]) => [code, name]));

export function codeName(code: number): string {
  return names.get(code) ?? String(code);
}

/** A refusal by the proxy. Error texts must keep RocketMQ's key words, which applications look for. */
export class StatusError extends Error {
  override readonly name: CodeName;

  constructor(name: CodeName, message: string) {
    super(message);
    this.name = name;
  }
}

/** The status for each response code of a broker. Other codes become INTERNAL_SERVER_ERROR. */
const OF_BROKER: Readonly<Record<string, CodeName>> = {
  SYSTEM_BUSY: 'TOO_MANY_REQUESTS',
  POLLING_FULL: 'TOO_MANY_REQUESTS',
  FLOW_CONTROL: 'TOO_MANY_REQUESTS',
  LMQ_QUOTA_EXCEEDED: 'LITE_TOPIC_QUOTA_EXCEEDED',
  LITE_SUBSCRIPTION_QUOTA_EXCEEDED: 'LITE_SUBSCRIPTION_QUOTA_EXCEEDED',
  REQUEST_CODE_NOT_SUPPORTED: 'NOT_IMPLEMENTED',
  FLUSH_DISK_TIMEOUT: 'MASTER_PERSISTENCE_TIMEOUT',
  FLUSH_SLAVE_TIMEOUT: 'SLAVE_PERSISTENCE_TIMEOUT',
  SLAVE_NOT_AVAILABLE: 'HA_NOT_AVAILABLE',
  MESSAGE_ILLEGAL: 'BAD_REQUEST',
  INVALID_PARAMETER: 'BAD_REQUEST',
  ILLEGAL_OPERATION: 'BAD_REQUEST',
  NO_PERMISSION: 'FORBIDDEN',
  NO_MESSAGE: 'INVALID_RECEIPT_HANDLE',
  TOPIC_NOT_EXIST: 'TOPIC_NOT_FOUND',
  SUBSCRIPTION_GROUP_NOT_EXIST: 'CONSUMER_GROUP_NOT_FOUND',
  SUBSCRIPTION_PARSE_FAILED: 'ILLEGAL_FILTER_EXPRESSION',
} satisfies Partial<Record<ResponseCodeName, CodeName>>;

/** The status for an expected error. Any other error is a bug, and is thrown again. */
export function statusOf(error: unknown): Status {
  return { code: CODE[nameOf(error)], message: (error as Error).message };
}

/** Ignores an expected error of work that is repeated anyway, such as a heartbeat. Rethrows a bug. */
export function ignoreFailure(error: unknown): undefined {
  nameOf(error);
  return undefined;
}

function nameOf(error: unknown): CodeName {
  if (error instanceof StatusError) return error.name;
  if (error instanceof RemoteRefusal || error instanceof Failure) {
    return OF_BROKER[responseCodeName(error.code)] ?? 'INTERNAL_SERVER_ERROR';
  }
  if (error instanceof NetworkError && error.code === 'TimedOut') return 'PROXY_TIMEOUT';
  if (error instanceof NetworkError || error instanceof MalformedFrame) {
    return 'INTERNAL_SERVER_ERROR';
  }
  throw error;
}

export function overallStatus(entries: readonly { readonly status: Status }[]): Status {
  const first = entries[0]?.status ?? OK;
  if (entries.every(({ status }) => status.code === first.code)) return first;
  return { code: CODE.MULTIPLE_RESULTS, message: 'The entries have different results' };
}

export function quoted(text: string): string {
  return JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}…` : text);
}

/** Like `statusOf`, but reports a bug as an internal error instead of throwing it. */
export function statusFor(internalErrors: InternalErrors, call: string, error: unknown): Status {
  const status = internalErrors.attempt(call, () => statusOf(error));
  return status ?? { code: CODE.INTERNAL_SERVER_ERROR, message: INTERNAL_ERROR.remark };
}

/** Like `statusFor`, but returns an answer of the remoting protocol. */
export function outcomeFor(
  internalErrors: InternalErrors,
  request: string,
  error: unknown,
): Outgoing {
  if (error instanceof RemoteRefusal) return error.answer;
  const code = responseCodes.SYSTEM_ERROR;
  return refusalOf(error) ?? { code, remark: statusFor(internalErrors, request, error).message };
}

const SERVER_ERRORS_FROM = 50_000;

const ENDINGS: Readonly<Record<Fate, string>> = {
  notStored: '; the message is not stored',
  unknown: '; the message may be stored',
};

export function withFate(status: Status, fate: Fate): Status {
  const isServerError = status.code >= SERVER_ERRORS_FROM;
  if (!isServerError && fate === 'notStored') return status;
  const code = isServerError ? status.code : CODE.INTERNAL_SERVER_ERROR;
  return { code, message: status.message + ENDINGS[fate] };
}

export function fateOfStatus({ code, message }: Status): Fate {
  return code < SERVER_ERRORS_FROM || message.endsWith(ENDINGS.notStored) ? 'notStored' : 'unknown';
}

/** The member `fate` of an error in JSON. A client's error has none, because its code says enough. */
export function statedFate(status: Status): Fate | undefined {
  return status.code < SERVER_ERRORS_FROM ? undefined : fateOfStatus(status);
}
