/**
 * Dispatches a command to its handler: decodes the header as the request table describes it, calls the
 * handler, and sends what the handler returned or threw. This file has exactly the steps that all
 * requests share.
 *
 * At most `OPEN_REQUESTS_MAX` requests of a connection may wait for asynchronous handlers. Further
 * requests are answered "system busy" at once, as RocketMQ does when its queues are full.
 */
import {
  type BodyLimit,
  type Command,
  type Failure,
  type RequestHeader,
  type RequestName,
  type RequestRow,
  type RequestTable,
  type ResponseHeader,
  responseCodes,
} from '../../protocol/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { answer, refusalFor, refusalOf } from './answer.ts';
import type { Outgoing } from './command-to-send.ts';
import { heldBytesOf, type WaitingBodies } from './limits/waiting-bodies.ts';
import type { ServerConnection } from './server-connection.ts';

export const OPEN_REQUESTS_MAX = 4096;

export interface DispatchHooks {
  /** Limits the memory of waiting requests. Needed if requests have large bodies. */
  readonly waitingBodies?: WaitingBodies;
  /** Called after every request with its response code, also for oneway requests. */
  readonly onDone?: (
    name: string,
    code: number,
    durationMs: number,
    command: Pick<Command, 'flag' | 'fields'>,
  ) => void;
}

export interface Dispatcher {
  knows(code: number): boolean;
  /** The limit of the request's row. If there is none, the default applies. */
  findBodyLimit?(code: number): BodyLimit | undefined;
  /**
   * Sends the answer to `command`, now or later. If `refusal` is given, the refusal is sent as the
   * answer. `command` must not be a view of a borrowed buffer.
   */
  dispatch(command: Command, connection: ServerConnection, refusal?: Failure): void;
}

type DispatchRuntime = Pick<Runtime, 'clock' | 'internalErrors' | 'log'>;

interface Entry {
  readonly name: string;
  readonly row: RequestRow;
  readonly handler: Handler<RequestTable, string>;
}

/** A request type without a handler is answered like an unknown code. */
export function dispatcher<T extends RequestTable>(
  runtime: DispatchRuntime,
  table: T,
  handlers: Partial<Handlers<T>>,
  hooks: DispatchHooks = {},
): Dispatcher {
  const entries = new Map<number, Entry>();
  for (const [name, row] of Object.entries<RequestRow>(table)) {
    const handler = handlers[name as RequestName<T>] as Handler<RequestTable, string> | undefined;
    if (handler !== undefined) entries.set(row.code, { name, row, handler });
  }
  return new TableDispatcher(runtime, entries, hooks);
}

class TableDispatcher implements Dispatcher {
  readonly #runtime: DispatchRuntime;
  readonly #entries: ReadonlyMap<number, Entry>;
  readonly #hooks: DispatchHooks;

  constructor(runtime: DispatchRuntime, entries: ReadonlyMap<number, Entry>, hooks: DispatchHooks) {
    this.#runtime = runtime;
    this.#entries = entries;
    this.#hooks = hooks;
  }

  knows(code: number): boolean {
    return this.#entries.has(code);
  }

  findBodyLimit(code: number): BodyLimit | undefined {
    return this.#entries.get(code)?.row.bodyLimit;
  }

  dispatch(command: Command, connection: ServerConnection, refusal?: Failure): void {
    const startMs = this.#runtime.clock.monotonicMs();
    const entry = connection.serves(command.code) ? this.#entries.get(command.code) : undefined;
    const finish = (outcome: Outgoing | undefined): void => {
      if (outcome !== undefined) answer(command, outcome, connection);
      const durationMs = this.#runtime.clock.monotonicMs() - startMs;
      const name = entry?.name ?? 'UNKNOWN';
      this.#hooks.onDone?.(name, outcome?.code ?? 0, durationMs, command);
    };
    if (entry === undefined) {
      finish(notSupported(command.code));
      return;
    }
    if (refusal !== undefined) {
      finish(refusalOf(refusal));
      return;
    }
    const { waitingBodies } = this.#hooks;
    const bytes = waitingBodies === undefined ? 0 : heldBytesOf(command);
    const result =
      waitingBodies?.refusalOf(connection, bytes) ?? this.#call(entry, command, connection);
    if (!(result instanceof Promise)) {
      finish(result);
      return;
    }
    connection.openRequests++;
    waitingBodies?.count(connection, bytes);
    void result.then((outcome) => {
      connection.openRequests--;
      waitingBodies?.count(connection, -bytes);
      this.#runtime.internalErrors.attempt(entry.name, () => finish(outcome));
    });
  }

  /** Resolves with the outcome, also for a refusal. Rejects only with a `FatalError`. */
  #call(
    entry: Entry,
    command: Command,
    connection: ServerConnection,
  ): Outgoing | undefined | Promise<Outgoing | undefined> {
    if (connection.openRequests >= OPEN_REQUESTS_MAX) return OVERLOADED;
    const { name, row, handler } = entry;
    try {
      const header = row.request.decode(command.fields) as never;
      const result = handler({ name, header, body: command.body, command, connection });
      if (!(result instanceof Promise)) return encode(row, result);
      return result.then(
        (response) => {
          try {
            return encode(row, response);
          } catch (error) {
            return refusalFor(this.#runtime, name, error);
          }
        },
        (error: unknown) => refusalFor(this.#runtime, name, error),
      );
    } catch (error) {
      return refusalFor(this.#runtime, name, error);
    }
  }
}

const OVERLOADED: Outgoing = {
  code: responseCodes.SYSTEM_BUSY,
  remark: '[OVERLOAD]system busy, start flow control for a while',
};

function notSupported(code: number): Outgoing {
  return {
    code: responseCodes.REQUEST_CODE_NOT_SUPPORTED,
    remark: ` request type ${code} not supported`,
  };
}

function encode(row: RequestRow, response: Answer<RequestTable, string>): Outgoing | undefined {
  if (response === NO_ANSWER) return undefined;
  const { code = responseCodes.SUCCESS, remark, header, body } = response;
  if (header === undefined) return { code, remark, body };
  return { code, remark, body, fields: row.response.encode(header as never) };
}

export interface Request<T extends RequestTable, N extends RequestName<T>> {
  readonly name: N;
  readonly header: RequestHeader<T, N>;
  /** A copy that belongs to the handler and stays valid. */
  readonly body: Buffer;
  readonly command: Command;
  readonly connection: ServerConnection;
}

interface Outcome {
  /** Absent for success. Set it for a result that is not a failure, such as "no new message". */
  readonly code?: number;
  readonly remark?: string;
  readonly body?: Buffer;
}

export type Response<T extends RequestTable, N extends RequestName<T>> = Outcome &
  (Record<string, never> extends ResponseHeader<T, N>
    ? { readonly header?: ResponseHeader<T, N> }
    : { readonly header: ResponseHeader<T, N> });

/** Returned for a request that gets no answer, even if it is not oneway. */
export const NO_ANSWER = Symbol('no answer');

export type Answer<T extends RequestTable, N extends RequestName<T>> =
  Response<T, N> | typeof NO_ANSWER;

/**
 * The type of a request handler: it gets a decoded request, returns a value, and throws to refuse.
 *
 * A handler cannot see sockets, opaque ids or encodings; the dispatcher deals with them. A table
 * has one row per request (`protocol/requests`), and `Handlers` has one handler per row, so a
 * missing handler is a compile error.
 */
export type Handler<T extends RequestTable, N extends RequestName<T>> = (
  request: Request<T, N>,
) => Answer<T, N> | Promise<Answer<T, N>>;

export type Handlers<T extends RequestTable> = {
  readonly [N in RequestName<T>]: Handler<T, N>;
};
