/** The type of a row in the table of HTTP operations, and the input of its handler. */
import type { RequestHead } from '../../network/grpc/mod.ts';
import type { UniqueKeys } from '../../protocol/mod.ts';
import type { Clock, Random } from '../../runtime/mod.ts';
import type { CallContext, Handlers } from '../api/calls.ts';
import type { Resource, Status } from '../api/messages.ts';
import type { Written } from '../api/protobuf.ts';
import { CODE, type CodeName, codeName, StatusError } from '../api/status.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { ProxyConfig } from '../config.ts';
import type { Exchange } from './exchange.ts';
import { type Field, object, optional, text } from './fields.ts';

export interface OperationParts {
  readonly clock: Clock;
  readonly random: Random;
  readonly config: ProxyConfig;
  readonly cluster: Cluster;
  readonly handlers: Handlers;
  readonly messageIds: UniqueKeys;
}

export interface Input<Query, Body> {
  /** The topic and the group come from the path. The group is empty if the path has none. */
  readonly topic: Resource;
  readonly group: Resource;
  readonly query: Query;
  readonly body: Body;
  readonly headers: RequestHead['headers'];
  readonly context: CallContext & { readonly call: Exchange };
}

/** An HTTP operation. All use POST, because the proxy can detect and refuse a POST from a web page. */
export interface Operation<Query = unknown, Body = unknown, Result = unknown> {
  /** The path may contain `{topic}` and `{group}`. Access is checked only for these two names. */
  readonly path: string;
  readonly summary: string;
  /** The gRPC call behind the operation. Rights and whitelists use the name of this call. */
  readonly call: 'SendMessage' | 'ReceiveMessage' | 'AckMessage' | 'ChangeInvisibleDuration';
  readonly query: Field<Query>;
  /** The fields of a body in JSON; `bytes` for any body; `none` if a body is ignored. */
  readonly body: Field<Body> | 'bytes' | 'none';
  readonly bodyBytesMax: (config: ProxyConfig) => number;
  /** The headers that the operation reads, with their meanings. A name ending with `-` is a prefix. */
  readonly headers: Readonly<Record<string, string>>;
  readonly response: Field<Result>;
  /** Whether some items of the request have failed, which gives the status 207. */
  isPartial?(result: Result): boolean;
  /** If this returns true, the answer has the status 202 and no body. */
  wantsNoBody?(headers: RequestHead['headers']): boolean;
  /** Throws an error that `statusOf` knows. */
  run(parts: OperationParts, input: Input<Query, Body>): Promise<Result>;
}

export const NO_QUERY = object('', {});
/** The same limit as for gRPC requests other than sends. */
export const SMALL_BODY = (): number => 1024 * 1024;
export const ITEMS_MAX = 4096;
export const MS_MAX = 365 * 24 * 3_600_000;

export const ERROR = object('Why the request has failed.', {
  code: text('The kind of the error, such as `TOPIC_NOT_FOUND`.'),
  message: text('What is wrong, for a person.'),
  fate: optional(
    text(
      'Only for a send that has failed in a server: `notStored`, or `unknown` if the message may be stored.',
    ),
  ),
});

export const ITEM_ERROR = optional({ ...ERROR, doc: 'Present if this item has failed.' });

/** Throws unless the call has succeeded, at least for some of its items. */
export function requireSuccess<R extends { readonly status?: Written<Status> | undefined }>(
  response: R | undefined,
): R {
  const { code = CODE.OK, message = '' } = response?.status ?? {};
  if (code === CODE.OK || code === CODE.MULTIPLE_RESULTS) return response as R;
  throw new StatusError(codeName(code) as CodeName, message);
}

export function itemErrorOf({ code = CODE.OK, message = '' }: Written<Status> = {}) {
  return code === CODE.OK ? undefined : { code: codeName(code), message, fate: undefined };
}

/** Returns `row` unchanged. It lets TypeScript infer the types of `run` from the row's fields. */
export function operation<Query, Body, Result>(
  row: Operation<Query, Body, Result>,
): Operation<Query, Body, Result> {
  return row;
}
