/** In a fleet under faults any call may fail, and its caller goes on. */
import { UnconfirmedSend } from '../../../client/mod.ts';
import { RemoteRefusal } from '../../../network/remoting/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import { NetworkError } from '../../../runtime/mod.ts';

/** Throws the error again if it is a bug. */
export function requireCallError(error: unknown): undefined {
  const kinds = [NetworkError, RemoteRefusal, Failure, UnconfirmedSend];
  if (kinds.some((kind) => error instanceof kind)) return;
  throw error;
}
