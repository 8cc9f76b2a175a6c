/** The errors of the HTTP API. The code determines the HTTP status. The body is `{code, message}`. */

import { AdminError, isTopicMissing } from '../../admin/mod.ts';
import { Failure, NetworkError, RemoteRefusal, UnconfirmedSend } from '../../client/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';

export const STATUS_OF_CODE = {
  BadRequest: 400,
  NotLoggedIn: 401,
  WrongPassword: 401,
  Forbidden: 403,
  ReadOnly: 403,
  WrongOrigin: 403,
  NotFound: 404,
  /** The state of the cluster does not allow the request. */
  Conflict: 409,
  /** The Kubernetes operator manages the object that the request would change. */
  Managed: 409,
  PreviewExpired: 410,
  TooManyLogins: 429,
  Bug: 500,
  Refused: 502,
  Busy: 503,
  Unreachable: 504,
} as const;

export type ApiErrorCode = keyof typeof STATUS_OF_CODE;

export class ApiError extends Error {
  override readonly name = 'ApiError';
  readonly code: ApiErrorCode;

  constructor(code: ApiErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** Converts any error. An unknown error is reported as a bug, and only the log gets its message. */
export function apiErrorOf({ internalErrors }: Runtime, work: string, error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  const code = findCode(error);
  if (code === undefined) internalErrors.contain(work, error);
  const message = code === undefined ? 'The dashboard has a bug: see its log' : messageOf(error);
  return new ApiError(code ?? 'Bug', message, { cause: error });
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function findCode(error: unknown): ApiErrorCode | undefined {
  if (error instanceof UnconfirmedSend) return findCode(error.cause) ?? 'Refused';
  if (error instanceof NetworkError) return 'Unreachable';
  if (isTopicMissing(error)) return 'NotFound';
  if (error instanceof RemoteRefusal) return 'Refused';
  if (error instanceof AdminError) {
    if (error.code === 'Forbidden') return 'Forbidden';
    return /NotFound$|NotInTopic$/.test(error.code) ? 'NotFound' : 'Conflict';
  }
  if (error instanceof Failure) return error.name.endsWith('NotFound') ? 'NotFound' : 'BadRequest';
  return isRefusedBody(error) ? 'BadRequest' : undefined;
}

/** The HTTP library sets `statusCode` when it refuses a body that is too long or is not JSON. */
function isRefusedBody(error: unknown): boolean {
  const { statusCode = 500 } = error instanceof Error ? (error as { statusCode?: number }) : {};
  return statusCode < 500;
}
