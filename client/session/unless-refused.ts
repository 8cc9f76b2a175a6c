/**
 * Turns expected errors into undefined, for calls that will be repeated later anyway. A bug is rethrown
 * and ends the process.
 */

import { RemoteRefusal } from '../../network/remoting/mod.ts';
import { Failure, MalformedFrame } from '../../protocol/mod.ts';
import { NetworkError } from '../../runtime/mod.ts';

export async function unlessRefused<T>(work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (isExpected(error)) return undefined;
    throw error;
  }
}

function isExpected(error: unknown): boolean {
  return [NetworkError, RemoteRefusal, Failure, MalformedFrame].some(
    (kind) => error instanceof kind,
  );
}
