/**
 * Turns expected errors into undefined, for calls that will be repeated later anyway. A bug is rethrown
 * and ends the process.
 */
import { Failure, MalformedFrame } from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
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
