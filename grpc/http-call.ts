/** The interface for a service of plain HTTP. It is the same for HTTP/1 and HTTP/2. */
import type { Call } from './call.ts';

export interface RequestHead {
  readonly method: string;
  /** The path with its query. Each character stands for one byte, as in the headers. */
  readonly target: string;
  /** By their names in lower case. It has at least those that the service has asked for. */
  readonly headers: ReadonlyMap<string, string>;
}

/** Names are in lower case. Nothing is escaped, so no text of a client belongs here. */
export type ResponseHeaders = Readonly<Record<string, string>>;

export interface HttpCall extends Omit<Call, 'metadata' | 'timeoutMs' | 'end'> {
  readonly head: RequestHead;
  /** Sends a whole response, and ends the call. */
  answer(status: number, headers: ResponseHeaders, body: string): void;
  /** Begins a response of unknown length. `write` adds to its body, and `end` completes it. */
  begin(status: number, headers: ResponseHeaders): void;
  end(): void;
}

export interface BodyReader {
  /** A longer body is refused, and not kept. */
  readonly bytesMax: number;
  /** The whole body, which is never overwritten. It must not throw. */
  onBody(body: Buffer): void;
}

/** The statuses with which the transport refuses a request. */
export type RefusalStatus = 400 | 408 | 413 | 429 | 431;

export interface HttpService {
  /** The request headers that it reads, in lower case. A name that ends with `-` is a prefix. */
  readonly headerNames: readonly string[];
  /** The head of a request has arrived. Undefined if the service has answered it. */
  open(call: HttpCall): BodyReader | undefined;
  /** Must answer the call. Its head is empty if the head could not be read. */
  refuse(call: HttpCall, status: RefusalStatus, reason: string): void;
}
