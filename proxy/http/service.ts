/**
 * The steps that all HTTP requests share: find the operation, check the caller, decode, run the
 * handler, answer, record the call. A body is decoded only after its sender has been checked.
 */
import type {
  BodyReader,
  HttpCall,
  HttpService,
  LateAnswer,
  RefusalStatus,
} from '../../network/grpc/mod.ts';
import { uniqueKeys } from '../../protocol/mod.ts';
import { OVERLOAD_REASON, type Runtime } from '../../runtime/mod.ts';
import type { ProxyAccess } from '../access.ts';
import type { Resource, Status } from '../api/messages.ts';
import { quoted, statedFate, statusFor } from '../api/status.ts';
import type { CallLog } from '../call-log.ts';
import { decodeJson, decodeQuery, decodeText } from './decoding.ts';
import {
  answerError,
  CODES_OF_TRANSPORT,
  encodeError,
  errorOf,
  type HttpError,
  JSON_HEADERS,
} from './errors.ts';
import { Exchange } from './exchange.ts';
import { DESCRIPTION_PATH, describeApi } from './openapi.ts';
import type { Operation, OperationParts } from './operation.ts';
import { operations } from './operations.ts';
import { CONSUMER_HEADER, clientIdAt, consumerName } from './receives.ts';
import { SIGN_IN_HEADERS, shownBy } from './sign-in.ts';

export interface ApiParts extends Omit<OperationParts, 'messageIds'> {
  readonly runtime: Pick<Runtime, 'internalErrors'>;
  readonly callLog: CallLog;
  readonly access: ProxyAccess | undefined;
}

interface Route {
  /** The name of the operation in metrics and logs. */
  readonly label: string;
  /** The capture groups are the topic, the consumer group and the query. */
  readonly pattern: RegExp;
  readonly row: Operation;
}

/** The label of requests that reach no operation. */
const OTHER = 'http.other';
const OPEN_CALLS_MAX = 200_000;
/** A browser adds one of these headers to each POST, and no page can prevent that. */
const BROWSER_HEADERS = ['origin', 'sec-fetch-site'];
const EVENT_BATCH = /^application\/cloudevents-batch/i;

const routes: readonly Route[] = Object.entries(operations).map(([name, row]) => {
  const path = row.path.replaceAll(/\{\w+\}/g, '([^/?]+)');
  const noGroup = row.path.includes('{group}') ? '' : '()';
  return {
    label: `http.${name}`,
    pattern: new RegExp(`^${path}${noGroup}(?:\\?(.*))?$`, 's'),
    row,
  };
});

const sendRoutes = routes.filter(({ row }) => row.call === 'SendMessage');

export class ApiService implements HttpService {
  readonly lateAnswer: LateAnswer = {
    ...encodeError({ status: 429, code: 'TOO_MANY_REQUESTS', message: OVERLOAD_REASON }),
    suits: (method, target) =>
      method === 'POST' && sendRoutes.some(({ pattern }) => pattern.test(target)),
  };
  readonly headerNames = [
    ...new Set([
      ...BROWSER_HEADERS,
      ...SIGN_IN_HEADERS,
      'content-encoding',
      ...routes.flatMap(({ row }) => Object.keys(row.headers)),
    ]),
  ];
  openCalls = 0;
  readonly #parts: ApiParts & OperationParts;
  #description: string | undefined;

  constructor(parts: ApiParts) {
    const { clock, random } = parts;
    let keys: OperationParts['messageIds'] | undefined;
    const next = (): string => (keys ??= uniqueKeys({ clock, random }, random.bytes(4))).next();
    this.#parts = { ...parts, messageIds: { next } };
  }

  open(call: HttpCall): BodyReader | undefined {
    const { config } = this.#parts;
    if (!config.httpEnabled) {
      const message = 'Cannot serve HTTP: expected httpEnabled=true in the options of the proxy';
      return this.#refuse(call, OTHER, { status: 403, code: 'FORBIDDEN', message });
    }
    for (const route of routes) {
      const match = route.pattern.exec(call.head.target);
      if (match === null) continue;
      const refusal = this.#findRefusal(call);
      if (refusal !== undefined) return this.#refuse(call, route.label, refusal);
      const onBody = (body: Buffer): void => void this.#serve(call, route, match, body);
      return { bytesMax: route.row.bodyBytesMax(config), onBody };
    }
    return this.#answerOther(call);
  }

  refuse(call: HttpCall, status: RefusalStatus, message: string): void {
    const label = routes.find(({ pattern }) => pattern.test(call.head.target))?.label ?? OTHER;
    this.#refuse(call, label, { status, code: CODES_OF_TRANSPORT[status], message });
  }

  #findRefusal({ head: { method, headers } }: HttpCall): HttpError | undefined {
    if (BROWSER_HEADERS.some((name) => headers.has(name))) {
      const message = `Cannot serve a web page: expected a request without ${BROWSER_HEADERS.join(' and ')}`;
      return { status: 403, code: 'FORBIDDEN', message };
    }
    if (method !== 'POST') return wrongMethod(method, 'POST');
    const isEncoded = (headers.get('content-encoding') ?? 'identity') !== 'identity';
    if (isEncoded || EVENT_BATCH.test(headers.get('content-type') ?? '')) {
      const message = `Cannot read the body: expected ${isEncoded ? 'no Content-Encoding' : 'one CloudEvent in each request'}`;
      return { status: 415, code: 'UNSUPPORTED_MEDIA_TYPE', message };
    }
    if (this.openCalls < OPEN_CALLS_MAX) return undefined;
    const message = `Cannot serve the request now: ${OPEN_CALLS_MAX} are open`;
    return { status: 429, code: 'TOO_MANY_REQUESTS', message };
  }

  #answerOther(call: HttpCall): undefined {
    const { method, target } = call.head;
    const [path = ''] = target.split('?', 1);
    if (path !== DESCRIPTION_PATH) {
      const message = `Cannot find the path ${quoted(path)}: ${DESCRIPTION_PATH} lists all paths`;
      return this.#refuse(call, OTHER, { status: 404, code: 'NOT_FOUND', message });
    }
    if (method !== 'GET' && method !== 'HEAD') {
      return this.#refuse(call, OTHER, wrongMethod(method, 'GET, HEAD'));
    }
    this.#description ??= `${JSON.stringify(describeApi())}\n`;
    call.answer(200, JSON_HEADERS, this.#description);
    return undefined;
  }

  #refuse(call: HttpCall, label: string, error: HttpError): undefined {
    const { callLog, clock } = this.#parts;
    answerError(call, error);
    const { code, message: reason } = error;
    callLog.record(label, clock.monotonicMs(), { code, reason, remote: call.remote, client: '' });
    return undefined;
  }

  async #serve(http: HttpCall, route: Route, match: string[], bytes: Buffer): Promise<void> {
    const parts = this.#parts;
    const { label, row } = route;
    const { internalErrors } = parts.runtime;
    const startMs = parts.clock.monotonicMs();
    const call = new Exchange(http);
    let clientId = '';
    this.openCalls++;
    try {
      const topic = resourceOf(match[1]);
      const group = resourceOf(match[2]);
      const query = row.query.read(decodeQuery(match[3] ?? '', row.query.members ?? {}), '');
      clientId = clientIdOf(http, query);
      // The parts of a request that the access rules need.
      const names = { topic, group, messageQueue: { topic }, messages: [{ topic }] };
      const checked = parts.access?.checkShown(
        row.call,
        names as never,
        call,
        shownBy(http, parts.config, clientId, bytes.length),
      );
      const clientFields = checked instanceof Promise ? await checked : checked;
      const body = typeof row.body === 'string' ? bytes : row.body.read(decodeJson(bytes), '');
      const context = { call, clientId, clientFields, deadlineMs: Infinity };
      const { headers } = http.head;
      const result = await row.run(parts, { topic, group, query, body, headers, context });
      call.answer(successOf(row, headers, result), result);
    } catch (error) {
      const refusal = refusalOf(row.call, statusFor(internalErrors, label, error));
      internalErrors.attempt(label, () => call.fail(refusal));
    }
    this.openCalls--;
    const { code = 'CANCELLED', message: reason } = call.outcome ?? {};
    internalErrors.attempt(label, () => {
      parts.callLog.record(label, startMs, { code, reason, remote: call.remote, client: clientId });
    });
  }
}

function resourceOf(encoded = ''): Resource {
  return { resourceNamespace: '', name: decodeText(encoded) };
}

function clientIdOf({ head, remote }: HttpCall, query: unknown): string {
  const named = (query as { consumer?: string }).consumer || head.headers.get(CONSUMER_HEADER);
  return named ? consumerName.read(named, CONSUMER_HEADER) : clientIdAt(remote);
}

function successOf(row: Operation, headers: HttpCall['head']['headers'], result: unknown): number {
  if (row.wantsNoBody?.(headers)) return 202;
  return row.isPartial?.(result) ? 207 : 200;
}

function refusalOf(call: string, status: Status): HttpError {
  return { ...errorOf(status), fate: call === 'SendMessage' ? statedFate(status) : undefined };
}

function wrongMethod(method: string, allow: string): HttpError {
  const message = `Cannot use the method ${quoted(method)} here: expected ${allow}`;
  return { status: 405, code: 'METHOD_NOT_ALLOWED', message, headers: { allow } };
}
