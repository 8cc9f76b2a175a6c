/** The interface for a service of plain HTTP. It is the same for HTTP/1 and HTTP/2. */
import type { Call } from './call.ts';

export interface RequestHead {
  readonly method: string;
  /** The path with its query. Each character stands for one byte, as in the headers. */
  readonly target: string;
  /** By name in lower case. Contains at least the headers that the service has asked for. */
  readonly headers: ReadonlyMap<string, string>;
}

/** Names are in lower case. Nothing is escaped, so never put a client's text here. */
export type ResponseHeaders = Readonly<Record<string, string>>;

export interface HttpCall extends Omit<Call, 'metadata' | 'timeoutMs' | 'end'> {
  readonly head: RequestHead;
  answer(status: number, headers: ResponseHeaders, body: string): void;
  /** Begins a response of unknown length. `write` adds to its body, and `end` completes it. */
  begin(status: number, headers: ResponseHeaders): void;
  end(): void;
}

export interface BodyReader {
  /** A longer body is refused, and not kept. */
  readonly bytesMax: number;
  /** Gets the whole body, which is never overwritten. This function must not throw. */
  onBody(body: Buffer): void;
}

/** The statuses with which the transport refuses a request. */
export type RefusalStatus = 400 | 408 | 413 | 429 | 431;

/** How an overloaded server refuses requests that have waited too long. The status is 429. */
export interface LateAnswer {
  readonly headers: ResponseHeaders;
  readonly body: string;
  /** Whether the request may be refused in this way. */
  suits(method: string, target: string): boolean;
}

export interface HttpService {
  readonly lateAnswer?: LateAnswer;
  /** The request headers that the service reads, in lower case. A name that ends with `-` is a prefix. */
  readonly headerNames: readonly string[];
  /** Called when a request's head has arrived. Returns undefined if the service answered at once. */
  open(call: HttpCall): BodyReader | undefined;
  /** Called to reject a request, and must answer it. The call's head is empty if it was unreadable. */
  refuse(call: HttpCall, status: RefusalStatus, reason: string): void;
}
