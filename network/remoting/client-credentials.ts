/** Credentials as an application passes them. */
import { type Credentials, Failure } from '../../protocol/mod.ts';
import {
  DiskError,
  type Runtime,
  readBytes,
  requireAsciiValues,
  SampledWarning,
} from '../../runtime/mod.ts';

export interface ClientCredentials extends Omit<Credentials, 'secretKey'> {
  /** The password. Leave it out if a token or a client certificate signs the user in. */
  readonly secretKey?: string | undefined;
  /** A file with a token, such as one that Kubernetes projects. It is read again every second. */
  readonly tokenFile?: string | undefined;
}

const RELOAD_MS = 1000;

/** The result follows later changes to `given`. Throws a `Failure` if the token file is empty. */
export function resolveCredentials(runtime: Runtime, given: ClientCredentials): Credentials {
  const { tokenFile } = given;
  const current =
    tokenFile === undefined ? () => given.securityToken : watchToken(runtime, tokenFile);
  return {
    get accessKey() {
      return given.accessKey;
    },
    get secretKey() {
      return given.secretKey ?? '';
    },
    get person() {
      return given.person;
    },
    get securityToken() {
      return current();
    },
  };
}

function watchToken(runtime: Runtime, path: string): () => string {
  const { clock } = runtime;
  const warning = new SampledWarning(runtime, 'Goes on with the old token');
  let token = readToken(runtime, path);
  let readMs = clock.monotonicMs();
  return () => {
    if (clock.monotonicMs() - readMs < RELOAD_MS) return token;
    readMs = clock.monotonicMs();
    try {
      token = readToken(runtime, path);
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof Failure)) throw error;
      warning.raise({ reason: error.message });
    }
    return token;
  };
}

function readToken({ disk }: Runtime, path: string): string {
  const token = requireAsciiValues(readBytes(disk, path), path).trim();
  if (/^[\w-]+\.[\w-]+\.[\w-]+$/.test(token)) return token;
  throw new Failure(
    'InvalidParameter',
    `Cannot read a token from ${path}: expected a file with one JWT`,
  );
}
