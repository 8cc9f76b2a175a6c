/**
 * Sends one kind of data to an OpenTelemetry collector by OTLP over gRPC, one request at a time. A
 * request that fails is not repeated. The values of headers are secrets: they are never logged.
 */

import { MalformedFrame, WireReader } from '../../protocol/mod.ts';
import { parseTarget } from '../../runtime/config/mod.ts';
import {
  assert,
  Certificates,
  DiskError,
  NetworkError,
  type Runtime,
  readTypedText,
  SampledWarning,
} from '../../runtime/mod.ts';
import { GRPC_STATUS, GrpcClient } from '../grpc/mod.ts';
import { overTls, plainOf } from '../remoting/mod.ts';
import { TAG } from './otlp.ts';

export interface CollectorSettings {
  readonly otlpHeaderPath: string;
  readonly otlpTrustCertPath: string;
}

interface Destination {
  readonly signal: keyof typeof EXPORT_PATHS;
  /** A URL that `parseTarget` accepts. */
  readonly target: string;
  /** `name:value`, separated by commas. */
  readonly headers?: string;
  readonly timeoutMs: number;
}

type Header = readonly [name: string, value: string];

export const EXPORT_PATHS = {
  metrics: '/opentelemetry.proto.collector.metrics.v1.MetricsService/Export',
  spans: '/opentelemetry.proto.collector.trace.v1.TraceService/Export',
};
const HEADER = /^([\w.-]+) *: *([!-~](?:[ -~]*[!-~])?)$/;
/** The client sets these headers itself, or HTTP/2 forbids them. */
const OWN_HEADER = /^(?:grpc-.*|te|host|content-(?:type|length)|(?:proxy-)?connection|upgrade)$/;
const HEADERS_BYTES_MAX = 8192;
const REASON_LENGTH_MAX = 300;

export class Collector {
  readonly #runtime: Runtime;
  readonly #settings: CollectorSettings;
  readonly #destination: Destination;
  readonly #client: GrpcClient;
  readonly #failures: SampledWarning;
  readonly #wrongHeaders: SampledWarning;
  #isClosed = false;

  /** Throws a `TlsError` if the file of certificate authorities is unusable. */
  constructor(runtime: Runtime, settings: CollectorSettings, destination: Destination) {
    const { signal, target } = destination;
    const parsed = parseTarget(target);
    assert(parsed !== undefined, 'a checked target');
    const { isSecure, address } = parsed;
    this.#client = new GrpcClient(isSecure ? withTls(runtime, settings) : plainOf(runtime), {
      address,
      scheme: isSecure ? 'https' : 'http',
    });
    this.#runtime = runtime;
    this.#settings = settings;
    this.#destination = destination;
    this.#failures = new SampledWarning(runtime, `Cannot export ${signal} to the collector`);
    this.#wrongHeaders = new SampledWarning(runtime, 'Left out headers for the collector');
  }

  /** Connects if necessary. Resolves with true if there is a connection to the collector. */
  async reach(): Promise<boolean> {
    try {
      await this.#client.connect(this.#destination.timeoutMs);
      return true;
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
      this.#warn(error.message);
      return false;
    }
  }

  /** Resolves with the number of items that the collector rejected; undefined if the request failed. */
  async send(message: Buffer): Promise<number | undefined> {
    const { signal, timeoutMs } = this.#destination;
    try {
      const metadata = this.#readHeaders();
      const answer = await this.#client.call({
        path: EXPORT_PATHS[signal],
        metadata,
        message,
        timeoutMs,
      });
      if (answer.status === GRPC_STATUS.OK) {
        const { count, reason } = readRejected(answer.message);
        if (count > 0) this.#warn(`it has rejected ${count}: ${withoutValues(reason, metadata)}`);
        return count;
      }
      this.#warn(`gRPC status ${answer.status}: ${withoutValues(answer.statusMessage, metadata)}`);
    } catch (error) {
      const isExpected = [NetworkError, DiskError, MalformedFrame].some(
        (of) => error instanceof of,
      );
      if (!isExpected) throw error;
      this.#warn((error as Error).message);
    }
    return undefined;
  }

  /** Closes the connection when `last` has ended, or after `waitMs` at the latest. */
  async closeAfter(last: Promise<void>, waitMs: number): Promise<void> {
    const late = Promise.withResolvers<void>();
    const timer = this.#runtime.clock.after(waitMs, late.resolve);
    await Promise.race([last, late.promise]);
    timer.cancel();
    this.#isClosed = true;
    this.#client.close();
  }

  /** The file is read for each request, so that a new token applies at once. */
  #readHeaders(): Header[] {
    const { otlpHeaderPath: path } = this.#settings;
    const { disk } = this.#runtime;
    if (path !== '' && !disk.exists(path)) {
      throw new NetworkError('Other', `${path} does not exist`);
    }
    const ofFile = path === '' ? '' : readTypedText(disk, path);
    const lines = [...(this.#destination.headers ?? '').split(','), ...ofFile.split('\n')]
      .map((line) => line.trim())
      .filter((line) => line !== '');
    let bytes = 0;
    const headers = lines.flatMap((line): Header[] => {
      const [, name = '', value] = HEADER.exec(line) ?? [];
      if (value === undefined || OWN_HEADER.test(name.toLowerCase())) return [];
      bytes += line.length + 32;
      return bytes > HEADERS_BYTES_MAX ? [] : [[name.toLowerCase(), value]];
    });
    if (headers.length < lines.length) {
      const expected = 'name:value in ASCII, no header of gRPC itself, at most 8 KiB in all';
      this.#wrongHeaders.raise({ count: lines.length - headers.length, expected });
    }
    return headers;
  }

  #warn(reason: string): void {
    if (this.#isClosed) return;
    const { target } = this.#destination;
    this.#failures.raise({ collector: target, reason: reason.slice(0, REASON_LENGTH_MAX) });
  }
}

/** Removes header values from `reason`, because a collector may quote the token that it refuses. */
function withoutValues(reason: string, headers: readonly Header[]): string {
  return headers
    .flatMap(([, value]) => value.split(/ +/))
    .toSorted((left, right) => right.length - left.length)
    .reduce((text, secret) => text.replaceAll(secret, '*'), reason);
}

function withTls(runtime: Runtime, { otlpTrustCertPath: trusted }: CollectorSettings): Runtime {
  const certificates = new Certificates(runtime, { trusted });
  return overTls(runtime, { certificates, verifiesServer: true, protocols: ['h2'] });
}

/** Parses a response of the trace or the metrics service. Throws `MalformedFrame`. */
function readRejected(response: Buffer): { count: number; reason: string } {
  const reader = new WireReader(response, 0, response.length);
  const rejected = { count: 0, reason: '' };
  if (response.length === 0 || reader.tag() !== TAG.response.partialSuccess) return rejected;
  reader.enter();
  while (reader.at < reader.end) {
    const tag = reader.tag();
    if (tag === TAG.response.rejected) rejected.count = Math.max(0, reader.varint());
    else if (tag !== TAG.response.reason) reader.skip(tag);
    else rejected.reason = response.toString('utf8', reader.advance(reader.varint()), reader.at);
  }
  return rejected;
}
