/**
 * The steps that all gRPC calls share: decode the request, run its handler, answer, record the
 * call.
 */
import { type Call, GRPC_STATUS, type Method } from '../network/grpc/mod.ts';
import { MalformedFrame, WireWriter } from '../protocol/mod.ts';
import { type Clock, type InternalErrors, OVERLOAD_REASON, type Runtime } from '../runtime/mod.ts';
import type { ProxyAccess } from './access.ts';
import {
  type CallContext,
  type CallName,
  calls,
  type Handlers,
  respond,
  SERVICE_PATH,
} from './api/calls.ts';
import type { Status } from './api/messages.ts';
import type { MessageCodec } from './api/protobuf.ts';
import { CODE, codeName, OK, StatusError, statusFor } from './api/status.ts';
import type { CallLog } from './call-log.ts';

export const METADATA_NAMES = ['x-mq-client-id'];

const CLIENT_ID_LENGTH_MAX = 512;
const OPEN_CALLS_MAX = 200_000;
/** Maximum size of a request, except for sends. */
const REQUEST_BYTES_MAX = 1024 * 1024;

interface Reply {
  readonly status?: Status;
}

interface Row {
  readonly name: CallName;
  readonly request: MessageCodec<unknown>;
  readonly response: MessageCodec<Reply>;
  readonly handler: (request: unknown, context: CallContext) => Promise<Reply | undefined>;
}

export class Service {
  readonly methods = new Map<string, Method>();
  openCalls = 0;
  readonly #clock: Clock;
  readonly #internalErrors: InternalErrors;
  readonly #callLog: CallLog;
  readonly #access: ProxyAccess | undefined;

  constructor(
    { clock, internalErrors }: Pick<Runtime, 'clock' | 'internalErrors'>,
    handlers: Handlers,
    callLog: CallLog,
    access: ProxyAccess | undefined,
  ) {
    this.#access = access;
    this.#clock = clock;
    this.#internalErrors = internalErrors;
    this.#callLog = callLog;
    for (const name of Object.keys(calls) as CallName[]) {
      const row = { name, ...calls[name], handler: handlers[name] } as Row;
      this.methods.set(
        SERVICE_PATH + name,
        name === 'Telemetry' ? this.#stream(row) : this.#single(row),
      );
    }
  }

  #single(row: Row): Method {
    return {
      isClientStream: false,
      lateResponse: row.name === 'SendMessage' ? encodeLateResponse() : undefined,
      onMessage: (call, buffer, start, end) =>
        void this.#serve(row, call, end - start, () => decode(row, buffer, start, end)),
    };
  }

  /** A client that has ended its stream still gets the answers to all its messages. */
  #stream(row: Row): Method {
    const answered = new WeakMap<Call, Promise<void>>();
    return {
      isClientStream: true,
      onOpen: (call) => this.#access?.noteStream(call),
      onMessage: (call, buffer, start, end) => {
        const served = this.#serve(row, call, end - start, () => decode(row, buffer, start, end));
        answered.set(call, answered.get(call)?.then(() => served) ?? served);
      },
      onLastMessage: (call) =>
        this.#internalErrors.watch(
          row.name,
          Promise.resolve(answered.get(call)).then(() => endStream(call, OK)),
        ),
    };
  }

  async #serve(row: Row, call: Call, bytes: number, readRequest: () => unknown): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    const clientId = call.metadata[0] ?? '';
    let reply: Reply | undefined;
    this.openCalls++;
    try {
      this.#admit(clientId);
      const request = readRequest();
      const checked = this.#access?.checkCall(row.name, request as never, call, bytes);
      reply = await row.handler(request, {
        clientFields: checked instanceof Promise ? await checked : checked,
        call,
        clientId,
        deadlineMs: startMs + call.timeoutMs,
      });
      if (reply !== undefined) respond(call, row.response, reply);
    } catch (error) {
      const refusal = { status: statusFor(this.#internalErrors, row.name, error) };
      reply = refusal;
      this.#internalErrors.attempt(row.name, () => respond(call, row.response, refusal));
    }
    this.openCalls--;
    try {
      this.#finish(row, call, startMs, reply?.status ?? OK);
    } catch (error) {
      this.#internalErrors.contain(row.name, error);
      call.end(GRPC_STATUS.INTERNAL);
    }
  }

  #finish(row: Row, call: Call, startMs: number, status: Status): void {
    const code = call.isOpen ? codeName(status.code) : 'CANCELLED';
    this.#callLog.record(row.name, startMs, {
      code,
      reason: status.message,
      remote: call.remote,
      client: call.metadata[0] ?? '',
    });
    if (row.name !== 'Telemetry') call.end();
    else if (status !== OK) endStream(call, status);
  }

  #admit(clientId: string): void {
    if (clientId === '' || clientId.length > CLIENT_ID_LENGTH_MAX) {
      throw new StatusError(
        'CLIENT_ID_REQUIRED',
        `Cannot serve the call: expected the metadata x-mq-client-id, with 1 to ${CLIENT_ID_LENGTH_MAX} characters`,
      );
    }
    if (this.openCalls > OPEN_CALLS_MAX) {
      throw new StatusError(
        'TOO_MANY_REQUESTS',
        `Cannot serve the call now: ${OPEN_CALLS_MAX} are open`,
      );
    }
  }
}

function encodeLateResponse(): Buffer {
  const writer = new WireWriter();
  const status = { code: CODE.TOO_MANY_REQUESTS, message: OVERLOAD_REASON };
  calls.SendMessage.response.encode(writer, { status });
  return Buffer.from(writer.buffer.subarray(0, writer.at));
}

function decode({ name, request }: Row, buffer: Buffer, start: number, end: number): unknown {
  if (end - start > REQUEST_BYTES_MAX && name !== 'SendMessage') {
    throw new StatusError(
      'PAYLOAD_TOO_LARGE',
      `Cannot read the request: it is too large with ${end - start} bytes, the limit is ${REQUEST_BYTES_MAX}`,
    );
  }
  try {
    return request.decode(buffer, start, end);
  } catch (error) {
    throw error instanceof MalformedFrame ? new StatusError('BAD_REQUEST', error.message) : error;
  }
}

/** Ends a telemetry stream, and detaches it from its client. */
function endStream(call: Call, { code, message }: Status): void {
  const isClientsFault = code < CODE.TOO_MANY_REQUESTS;
  if (code === CODE.OK) call.end();
  else call.end(isClientsFault ? GRPC_STATUS.INVALID_ARGUMENT : GRPC_STATUS.UNAVAILABLE, message);
  call.onCancel?.();
}
