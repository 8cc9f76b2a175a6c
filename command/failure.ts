/** The error of a command that cannot be carried out, and the output and exit code for any error. */
import { type ExitName, exitCodes } from './exit-codes.ts';

export class CommandError extends Error {
  override readonly name = 'CommandError';
  readonly exit: ExitName;

  constructor(exit: ExitName, message: string, options?: ErrorOptions) {
    super(message, options);
    this.exit = exit;
  }
}

/**
 * The exit code of anything thrown. Errors are recognized by name and code, not by class: this
 * module is loaded at every start, but the components that define the classes are loaded only when
 * needed.
 */
export function exitNameOf(error: unknown): ExitName {
  if (!(error instanceof Error)) return 'Failed';
  const { exit, code } = error as { exit?: unknown; code?: unknown };
  if (typeof exit === 'string' && Object.hasOwn(exitCodes, exit)) return exit as ExitName;
  if (error.name === 'AssertionError') return 'Bug';
  if (error.name === 'ConfigError' || error.name === 'ManifestError') return 'Refused';
  return BY_CODE[`${error.name}.${String(code)}`] ?? BY_CODE[error.name] ?? 'Failed';
}

const BY_CODE: Readonly<Record<string, ExitName>> = {
  'NetworkError.AddressInUse': 'PortInUse',
  'NetworkError.Refused': 'Unreachable',
  'NetworkError.TimedOut': 'Unreachable',
  'NetworkError.UnknownHost': 'Unreachable',
  'NetworkError.Reset': 'Unreachable',
  'DiskError.Locked': 'Locked',
  'DiskError.NoSpace': 'NoSpace',
  'StoreError.NewerFormat': 'NewerFormat',
  'StoreError.InUse': 'Locked',
  'StoreError.WrongIdentity': 'WrongIdentity',
  'StoreError.Unreadable': 'CorruptStore',
  'StoreError.NotSupported': 'Refused',
  'StoreError.WrongFileSize': 'Refused',
  'StoreError.BadOption': 'Refused',
  RemoteRefusal: 'Rejected',
  TlsError: 'Refused',
  'CredentialsError.NotFound': 'NotFound',
  'CredentialsError.Unusable': 'Refused',
};

/** The text for the user: only the message for an expected error, the whole stack for a bug. */
export function explain(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const isOurs = exitNameOf(error) !== 'Bug' && error.name !== 'TypeError';
  return isOurs ? error.message : (error.stack ?? error.message);
}
