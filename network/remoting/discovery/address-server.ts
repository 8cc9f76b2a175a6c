/**
 * Asks RocketMQ's address server for the name servers: a plain HTTP server, whose answer begins with
 * a line like `10.0.0.1:9876;10.0.0.2:9876`.
 */
import { NO_BODY } from '../../../protocol/mod.ts';
import {
  type Address,
  exchange,
  formatAddress,
  NetworkError,
  parseAddress,
  type Runtime,
  splitAddresses,
} from '../../../runtime/mod.ts';
import { plainOf } from '../secured-runtime.ts';

const DEFAULT_PORT = 8080;
const TIMEOUT_MS = 3000;
const ANSWER_BYTES_MAX = 16 * 1024;

export interface AddressServer {
  /** `host` or `host:port`. */
  readonly domain: string;
  readonly subgroup: string;
}

/** Resolves with at least one name server. Rejects with a `NetworkError`. */
export async function askAddressServer(
  runtime: Runtime,
  { domain, subgroup }: AddressServer,
): Promise<Address[]> {
  const host = formatAddress(parseAddress(domain) ?? { host: domain, port: DEFAULT_PORT });
  const url = `http://${host}/rocketmq/${subgroup || 'nsaddr'}`;
  try {
    return readList(await download(plainOf(runtime), host, url));
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error;
    const message = `Cannot get name servers from ${url}: ${error.message}`;
    throw new NetworkError(error.code, message, { cause: error });
  }
}

async function download(runtime: Runtime, host: string, location: string): Promise<string> {
  const url = URL.parse(location) ?? refuse('it is no valid URL');
  const patience = new AbortController();
  const timer = runtime.clock.after(TIMEOUT_MS, () => {
    patience.abort(new NetworkError('TimedOut', `it did not end within ${TIMEOUT_MS} ms`));
  });
  const { status, body } = await exchange(
    { runtime, authorities: undefined, signal: patience.signal },
    { url, method: 'GET', headers: { host }, body: NO_BODY, answerBytesMax: ANSWER_BYTES_MAX },
  ).finally(() => timer.cancel());
  return status === 200 ? body.toString() : refuse(`its status is ${status}, expected 200`);
}

/** Reads the name servers from the body of an answer. Throws a `NetworkError`. */
export function readList(body: string): Address[] {
  const parts = splitAddresses(body.trim().split(/[\r\n]/, 1)[0] ?? '');
  const found = parts.flatMap((part) => parseAddress(part) ?? []).filter(({ port }) => port > 0);
  if (found.length > 0 && found.length === parts.length) return found;
  return refuse('expected addresses as host:port, separated by ";"');
}

function refuse(reason: string): never {
  throw new NetworkError('Other', reason);
}
