/**
 * A plain HTTP request. Even with HTTP/1, it is modelled as a stream like a gRPC call, so that the same
 * memory budgets and scheduling apply to both.
 */
import type { Method } from './call.ts';
import type {
  BodyReader,
  HttpCall,
  HttpService,
  RefusalStatus,
  RequestHead,
  ResponseHeaders,
} from './http-call.ts';
import { Stream, type StreamOwner } from './stream.ts';

export interface HttpOwner extends StreamOwner {
  /** Called if the answer is ready before the body has ended. Returning true delays the answer. */
  ignoreBody(stream: HttpStream): boolean;
  /** Returns true if the owner itself refuses the late request, with the answer that is already encoded. */
  takesLate?(stream: HttpStream): boolean;
  sendHead(stream: HttpStream, status: number, headers: ResponseHeaders, bytes?: number): void;
}

export interface HttpRequest {
  readonly head: RequestHead;
  /** Undefined if the request does not state the length of its body. */
  readonly contentBytes: number | undefined;
}

const NO_METADATA: readonly string[] = [];
const READ_BODY: Method = {
  isClientStream: false,
  onMessage(call, buffer, start, end) {
    (call as HttpStream).reader?.onBody(buffer.subarray(start, end));
  },
};

export class HttpStream extends Stream implements HttpCall {
  readonly head: RequestHead;
  readonly contentBytes: number | undefined;
  reader: BodyReader | undefined;
  readonly #owner: HttpOwner;
  readonly #service: HttpService;
  #heldAnswer: Parameters<HttpCall['answer']> | undefined;

  constructor(owner: HttpOwner, id: number, service: HttpService, request: HttpRequest) {
    const { head, contentBytes } = request;
    super(owner, id, READ_BODY, {
      metadata: NO_METADATA,
      timeoutMs: Infinity,
      isGzip: false,
      contentBytes,
    });
    this.head = head;
    this.contentBytes = contentBytes;
    this.#owner = owner;
    this.#service = service;
  }

  /** Passes the request's head to the service. The call stays open if the service wants the body. */
  open(): void {
    this.reader = this.#service.open(this);
  }

  answer(status: number, headers: ResponseHeaders, body: string): void {
    if (!this.isOpen) return;
    if (!this.hasRequestEnded && this.#owner.ignoreBody(this)) {
      this.#heldAnswer = [status, headers, body];
      this.isOpen = false;
      return;
    }
    const bytes = Buffer.from(body);
    this.#owner.sendHead(this, status, headers, bytes.length);
    this.write(bytes, 0, bytes.length);
    this.end();
  }

  /** Sends an answer that had to wait for the body's end. Call this at the end of the request. */
  sendHeldAnswer(): void {
    if (this.#heldAnswer === undefined) return;
    this.isOpen = true;
    this.answer(...this.#heldAnswer);
  }

  begin(status: number, headers: ResponseHeaders): void {
    if (this.isOpen) this.#owner.sendHead(this, status, headers);
  }

  override write(buffer: Buffer, start: number, end: number): void {
    if (end > start && this.head.method !== 'HEAD') super.write(buffer, start, end);
  }

  refuse(status: RefusalStatus, reason: string): void {
    if (!this.isOpen) return;
    this.#service.refuse(this, status, reason);
    this.onCancel?.();
  }

  override get mayBeLate(): boolean {
    return this.#service.lateAnswer?.suits(this.head.method, this.head.target) === true;
  }

  override refuseAsLate(): void {
    if (this.#owner.takesLate?.(this) === true) return;
    const { headers = {}, body = '' } = this.#service.lateAnswer ?? {};
    this.answer(429, headers, body);
  }

  /** Answers 429. An HTTP stream is aborted only if there is no memory for its body. */
  override abort(_status: number, message: string): void {
    this.refuse(429, message);
  }
}
