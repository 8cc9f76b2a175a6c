/** The error of a command that cannot be carried out, and the output and exit code for any error. */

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

interface ExitCode {
  readonly code: number;
  readonly doc: string;
}

/** The meaning of every exit code. Scripts may rely on the codes, which docs/reference lists. */
export const exitCodes = {
  Done: { code: 0, doc: 'Done.' },
  Failed: { code: 1, doc: 'It failed for a reason that has no code of its own.' },
  Usage: { code: 2, doc: 'The command line is wrong: no such command, option or argument.' },
  Refused: { code: 3, doc: 'A manifest or configuration is wrong; every mistake is listed.' },
  NotFound: {
    code: 4,
    doc: 'There is no such cluster, pod, topic or file, or no API server is named.',
  },
  PortInUse: { code: 5, doc: 'An address to listen on is taken.' },
  Locked: { code: 6, doc: 'Another process uses the store.' },
  NewerFormat: { code: 7, doc: 'A newer version wrote the store.' },
  WrongIdentity: { code: 8, doc: 'The store belongs to another broker.' },
  CorruptStore: {
    code: 9,
    doc: 'The store is damaged in a way that recovery cannot mend, or a checked backup is damaged.',
  },
  NotReady: { code: 10, doc: 'It did not become ready, or fewer messages came, in time.' },
  Unreachable: { code: 11, doc: 'No name server, broker or Kubernetes could be reached.' },
  Rejected: { code: 12, doc: 'A server answered with an error.' },
  NoSpace: { code: 13, doc: 'The disk is full.' },
  Blocked: { code: 14, doc: '`migrate check` has found something that blocks the move.' },
  Unhealthy: { code: 15, doc: '`doctor` has found a critical problem.' },
  Unavailable: {
    code: 69,
    doc: 'Node is missing or too old, the packages are not installed or built, or kubectl is missing.',
  },
  Bug: { code: 70, doc: 'A bug in Gantry: the log has its stack.' },
  Interrupted: { code: 130, doc: 'Ctrl-C.' },
} as const satisfies Readonly<Record<string, ExitCode>>;

export type ExitName = keyof typeof exitCodes;
