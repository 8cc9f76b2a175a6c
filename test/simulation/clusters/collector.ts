/** A simulated OpenTelemetry collector on port 4317. What it has received outlasts its process. */
import { type Call, GrpcServer, type Method } from '../../../network/grpc/mod.ts';
import {
  decodePoints,
  decodeSpans,
  METRICS_PATH,
  type SeenPoint,
  type SeenSpan,
  SPANS_PATH,
} from '../../opentelemetry/otlp.ts';
import type { Host } from '../host.ts';

export class SimulatedCollector {
  readonly host: Host;
  readonly spans: SeenSpan[] = [];
  /** The points of each request. */
  readonly metrics: SeenPoint[][] = [];
  /** The header `authorization` of the last request. */
  authorization: string | undefined;
  /** Answers a request. If it returns false, the content is not kept. */
  answer = (call: Call): boolean => {
    call.write(Buffer.alloc(0), 0, 0);
    call.end();
    return true;
  };

  constructor(host: Host) {
    this.host = host;
    const methods = new Map([
      [SPANS_PATH, this.#method((bytes) => this.spans.push(...decodeSpans(bytes)))],
      [METRICS_PATH, this.#method((bytes) => this.metrics.push(decodePoints(bytes)))],
    ]);
    const limits = { messageBytesMax: 4 * 1024 * 1024, idleMs: 0 };
    host.start(async (runtime) => {
      const server = new GrpcServer(runtime, {
        methods,
        metadataNames: ['authorization'],
        ...limits,
      });
      await runtime.network.listen({ host: '0.0.0.0', port: 4317 }, (connection) =>
        server.accept(connection, connection.remote),
      );
    });
  }

  #method(keep: (request: Buffer) => void): Method {
    return {
      isClientStream: false,
      onMessage: (call, buffer, start, end) => {
        [this.authorization] = call.metadata;
        if (this.answer(call)) keep(buffer.subarray(start, end));
      },
    };
  }
}

/** A `traceparent` whose ids are made from `number`. */
export function traceParentOf(number: number, flags = '01'): string {
  const id = number.toString(16).padStart(16, '0');
  return `00-${id}${id}-${id}-${flags}`;
}
