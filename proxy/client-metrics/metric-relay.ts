/**
 * Passes the metrics of gRPC clients on to the collector, unread. Clients cannot do that themselves: they
 * use TLS whenever they use it with the proxy, send their credentials along, and lack the collector's.
 *
 * Bounds: `WAITING_MAX` requests wait for the one connection. Further ones are refused, and their
 * clients export again later.
 */
import { type Call, GRPC_STATUS, type Method } from '../../network/grpc/mod.ts';
import { Collector, EXPORT_PATHS } from '../../network/telemetry/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { CODE, statusOf } from '../api/status.ts';
import type { ProxyConfig } from '../config.ts';

/** Throws or rejects unless the caller has signed in. */
type CheckCaller = (call: Call, bytes: number) => unknown;

const REQUEST_BYTES_MAX = 1024 * 1024;
const WAITING_MAX = { count: 1000, bytes: 4 * REQUEST_BYTES_MAX };
const NO_REJECTIONS = Buffer.alloc(0);

export class MetricRelay {
  readonly methods: ReadonlyMap<string, Method>;
  readonly #collector: Collector;
  readonly #checkCaller: CheckCaller;
  readonly #waiting = { count: 0, bytes: 0 };
  #last: Promise<unknown> = Promise.resolve();

  /** Undefined if the relay is off. Throws a `TlsError` if the file of trusted CAs is unusable. */
  static of(runtime: Runtime, config: ProxyConfig, check: CheckCaller): MetricRelay | undefined {
    if (config.metricCollectorMode !== 'proxy') return undefined;
    if (config.metricsGrpcExporterTarget !== '') return new MetricRelay(runtime, config, check);
    // Only warn, because the Helm chart of RocketMQ sets this mode without a collector.
    runtime.log.warn('Takes no metrics of clients: metricsGrpcExporterTarget is empty');
    return undefined;
  }

  private constructor(runtime: Runtime, config: ProxyConfig, checkCaller: CheckCaller) {
    this.#checkCaller = checkCaller;
    this.#collector = new Collector(runtime, config, {
      signal: 'metrics',
      target: config.metricsGrpcExporterTarget,
      headers: config.metricsGrpcExporterHeader,
      timeoutMs: config.metricGrpcExporterTimeOutInMills,
    });
    const onMessage: Method['onMessage'] = (call, buffer, start, end) => {
      if (end - start > REQUEST_BYTES_MAX) {
        call.end(GRPC_STATUS.INVALID_ARGUMENT, `Expected at most ${REQUEST_BYTES_MAX} bytes`);
        return;
      }
      const request = Buffer.from(buffer.subarray(start, end));
      runtime.internalErrors.watch('the metrics of a client', this.#serve(call, request));
    };
    this.methods = new Map([[EXPORT_PATHS.metrics, { isClientStream: false, onMessage }]]);
  }

  /** Call this after the calls of clients have ended. */
  close(): Promise<void> {
    return this.#collector.closeAfter(Promise.resolve(), 0);
  }

  async #serve(call: Call, request: Buffer): Promise<void> {
    try {
      await this.#checkCaller(call, request.length);
    } catch (error) {
      const { code, message } = statusOf(error);
      const isStranger = code === CODE.UNAUTHORIZED;
      return call.end(isStranger ? GRPC_STATUS.UNAUTHENTICATED : GRPC_STATUS.UNAVAILABLE, message);
    }
    const { count, bytes } = this.#waiting;
    if (count >= WAITING_MAX.count || bytes + request.length > WAITING_MAX.bytes) {
      return call.end(GRPC_STATUS.RESOURCE_EXHAUSTED, 'Cannot take metrics: the collector is slow');
    }
    if ((await this.#sendInTurn(call, request)) === undefined) {
      return call.end(GRPC_STATUS.UNAVAILABLE, 'Cannot pass metrics on: see the log of the proxy');
    }
    call.write(NO_REJECTIONS, 0, 0);
    call.end();
  }

  #sendInTurn(call: Call, request: Buffer): Promise<number | undefined> {
    const waiting = this.#waiting;
    waiting.count++;
    waiting.bytes += request.length;
    const sent = this.#last.then(() => (call.isOpen ? this.#collector.send(request) : undefined));
    this.#last = Promise.allSettled([sent]).then(() => {
      waiting.count--;
      waiting.bytes -= request.length;
    });
    return sent;
  }
}
