/**
 * Asks RocketMQ's address server for the name servers: a plain HTTP server, whose answer begins with
 * a line like `10.0.0.1:9876;10.0.0.2:9876`. The request is HTTP/1.0, so the answer is never in
 * chunks and ends with the connection.
 */
import {
  type Address,
  NetworkError,
  parseAddress,
  type Runtime,
  splitAddresses,
} from '../../runtime/mod.ts';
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
  const address = parseAddress(domain) ?? { host: domain, port: DEFAULT_PORT };
  const [host, path] = [`${address.host}:${address.port}`, `/rocketmq/${subgroup || 'nsaddr'}`];
  const request = `GET ${path} HTTP/1.0\r\nHost: ${host}\r\nConnection: close\r\n\r\n`;
  const found = readAnswer(await exchange(plainOf(runtime), address, request));
  if (typeof found !== 'string') return found;
  throw new NetworkError('Other', `Cannot get name servers from http://${host}${path}: ${found}`);
}

async function exchange(
  { clock, network }: Runtime,
  address: Address,
  request: string,
): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const fail = (why: string): void => {
    reject(new NetworkError('Other', `Cannot read the answer of ${address.host}: ${why}`));
  };
  let answer = '';
  const events = {
    onData: (bytes: Buffer): void => {
      if (answer.length + bytes.length <= ANSWER_BYTES_MAX) answer += bytes.toString('latin1');
      else fail(`it is longer than ${ANSWER_BYTES_MAX} bytes`);
    },
    onDrain: () => undefined,
    onClose: (error?: Error) => (error === undefined ? resolve(answer) : fail(error.message)),
  };
  const connection = await network.dial(address, events, TIMEOUT_MS);
  const timer = clock.after(TIMEOUT_MS, () => fail(`it did not end within ${TIMEOUT_MS} ms`));
  connection.write(Buffer.from(request));
  try {
    return await promise;
  } finally {
    timer.cancel();
    connection.destroy();
  }
}

/** The name servers, or what is wrong with the answer. */
export function readAnswer(answer: string): Address[] | string {
  const [, head = '', status = 'missing', body = ''] =
    /^(HTTP\/1\.\d (\d{3}).*?)\r\n\r\n(.*)$/s.exec(answer) ?? [];
  if (status !== '200') return `its status is ${status}, expected 200`;
  if (body.length < Number(/^content-length: *(\d+)/im.exec(head)?.[1])) return 'it is cut off';
  const parts = splitAddresses(body.trim().split(/[\r\n]/, 1)[0] ?? '');
  const found = parts.flatMap((part) => parseAddress(part) ?? []).filter(({ port }) => port > 0);
  if (found.length > 0 && found.length === parts.length) return found;
  return 'expected addresses as host:port, separated by ";"';
}
