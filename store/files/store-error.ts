/**
 * The reason why a store cannot be opened, backed up or restored. The message says what was found
 * and what is expected.
 */
import { DiskError } from '../../runtime/mod.ts';

export type StoreErrorCode =
  | 'InUse'
  | 'NewerFormat'
  | 'NotSupported'
  | 'WrongIdentity'
  | 'Unreadable'
  | 'WrongFileSize'
  | 'BadOption'
  | 'Backup';

export class StoreError extends Error {
  override readonly name = 'StoreError';
  readonly code: StoreErrorCode;

  constructor(code: StoreErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** Returns a `DiskError`. Rethrows any other error, which is a bug and must end the process. */
export function requireDiskError(error: unknown): DiskError {
  if (error instanceof DiskError) return error;
  throw error;
}
