/**
 * Wraps an HTTP request so that it looks like a gRPC call to the shared handlers. Each received message
 * is written to the client as JSON at once, so that the memory budget counts the message.
 */
import { type Call, GRPC_STATUS, type HttpCall } from '../../network/grpc/mod.ts';
import type { Address } from '../../runtime/mod.ts';
import { calls } from '../api/calls.ts';
import type { ApiMessage } from '../api/messages.ts';
import { answerError, type HttpError, JSON_HEADERS } from './errors.ts';

/** Encoding a body as Base64 or as a JSON string at most doubles its size. */
const JSON_GROWTH = 2;
const NO_METADATA: readonly string[] = [];
const END_OF_LIST = Buffer.from(']}\n');

export class Exchange implements Call {
  readonly metadata = NO_METADATA;
  timeoutMs = Infinity;
  /** For the log and the metrics; undefined until the call is answered. */
  outcome: Pick<HttpError, 'code' | 'message'> | undefined;
  /** Converts a received message to JSON. The receive operation sets it. */
  toJson: ((message: ApiMessage) => unknown) | undefined;
  messageCount = 0;
  readonly #http: HttpCall;

  constructor(http: HttpCall) {
    this.#http = http;
  }

  get remote(): Address {
    return this.#http.remote;
  }

  get connection(): Call['connection'] {
    return this.#http.connection;
  }

  get isOpen(): boolean {
    return this.#http.isOpen;
  }

  get unsentBytes(): number {
    return this.#http.unsentBytes;
  }

  get onCancel(): (() => void) | undefined {
    return this.#http.onCancel;
  }

  set onCancel(listener: (() => void) | undefined) {
    this.#http.onCancel = listener;
  }

  hasRoomFor(bytes: number): boolean {
    return this.#http.hasRoomFor(JSON_GROWTH * bytes);
  }

  /** Takes one encoded response of ReceiveMessage, and sends its message to the client as JSON. */
  write(buffer: Buffer, start: number, end: number): void {
    const { message } = calls.ReceiveMessage.response.decode(buffer, start, end);
    if (message === undefined || !this.isOpen) return;
    if (this.messageCount === 0) this.#http.begin(200, JSON_HEADERS);
    const before = this.messageCount++ === 0 ? '{"messages":[' : ',';
    const json = Buffer.from(before + JSON.stringify(this.toJson?.(message)));
    this.#http.write(json, 0, json.length);
  }

  /** Ends a receive with the messages that were written so far. */
  end(status: number = GRPC_STATUS.OK, message = ''): void {
    if (status === GRPC_STATUS.OK) this.answer(200, { messages: [] });
    else this.fail({ status: 401, code: 'UNAUTHORIZED', message });
  }

  /** With the status 202, the body is left out. */
  answer(status: number, body: unknown): void {
    if (!this.isOpen) return;
    this.outcome = { code: status === 207 ? 'MULTIPLE_RESULTS' : 'OK', message: '' };
    if (this.messageCount > 0) this.#endList();
    else if (status === 202) this.#http.answer(status, {}, '');
    else this.#http.answer(status, JSON_HEADERS, `${JSON.stringify(body)}\n`);
  }

  /** If messages were already sent, the client does not see the error. */
  fail(error: HttpError): void {
    if (!this.isOpen) return;
    this.outcome = error;
    if (this.messageCount > 0) this.#endList();
    else answerError(this.#http, error);
  }

  #endList(): void {
    this.#http.write(END_OF_LIST, 0, END_OF_LIST.length);
    this.#http.end();
  }
}
