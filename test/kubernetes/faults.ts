/** The faults that a proxy can cause between a client and the API server, as data for the tests. */
import { setTimeout as sleep } from 'node:timers/promises';

export interface ProxiedRequest {
  readonly method: string;
  /** Includes the query. */
  readonly path: string;
  readonly isWatch: boolean;
  readonly isList: boolean;
}

export type Effect =
  /** The answer is delayed. */
  | { readonly kind: 'latency'; readonly delayMs: number }
  /** The server refuses the request with a Status, or with `body` if given. */
  | {
      readonly kind: 'status';
      readonly status: number;
      readonly retryAfterSeconds?: number;
      readonly body?: string;
    }
  /** The connection is closed before the server gets the request. */
  | { readonly kind: 'reset' }
  /** The server makes the change, but the answer is lost. */
  | { readonly kind: 'lost-answer' }
  /** A list gets the first answer that was seen for it, as from a server that lags behind. */
  | { readonly kind: 'stale-list' }
  /** Every event of a watch is sent twice. */
  | { readonly kind: 'duplicate-events' }
  /** Events of a watch are held back until there are this many. */
  | { readonly kind: 'held-events'; readonly events: number }
  /** Events of a watch are delayed by this time. */
  | { readonly kind: 'late-events'; readonly delayMs: number }
  /** A watch is told that its resource version has expired. */
  | { readonly kind: 'expired' };

export interface Fault {
  readonly effect: Effect;
  /** If absent, the fault applies to all suitable requests. */
  readonly matches?: (request: ProxiedRequest) => boolean;
  /** Number of times; if absent, the fault continues until it is removed. */
  readonly times?: number;
}

/** Effects that decide the answer. Only one of them applies to each request. */
const DECISIVE: ReadonlySet<Effect['kind']> = new Set([
  'status',
  'reset',
  'lost-answer',
  'expired',
]);

const OF_WATCHES: ReadonlySet<Effect['kind']> = new Set([
  'duplicate-events',
  'held-events',
  'late-events',
  'expired',
]);

/** The active faults, in the order in which they were added. */
export class Faults {
  readonly #inForce = new Map<symbol, { readonly fault: Fault; left: number }>();

  /** Activates a fault until the returned function is called. */
  inject(fault: Fault): () => void {
    const key = Symbol(fault.effect.kind);
    this.#inForce.set(key, { fault, left: fault.times ?? Number.POSITIVE_INFINITY });
    return () => this.#inForce.delete(key);
  }

  /** Faults with a fixed count that have not occurred often enough. */
  get unused(): Effect['kind'][] {
    const counted = [...this.#inForce.values()].filter(({ left }) => Number.isFinite(left));
    return counted.map(({ fault }) => fault.effect.kind);
  }

  /** The effects on a request. Requests that a fault does not apply to do not reduce its count. */
  take(request: ProxiedRequest): Effect[] {
    const effects: Effect[] = [];
    for (const [key, one] of this.#inForce) {
      const { effect, matches } = one.fault;
      if (!canHappen(effect, request) || matches?.(request) === false) continue;
      const isDecided = effects.some(({ kind }) => DECISIVE.has(kind));
      if (isDecided && DECISIVE.has(effect.kind)) continue;
      effects.push(effect);
      one.left--;
      if (one.left <= 0) this.#inForce.delete(key);
    }
    return effects;
  }
}

function canHappen({ kind }: Effect, request: ProxiedRequest): boolean {
  if (kind === 'lost-answer') return isMutation(request);
  if (kind === 'stale-list') return request.isList;
  return request.isWatch || !OF_WATCHES.has(kind);
}

/** Under `test/stutter.ts`, delays a request, an answer or an event, so that others overtake it. */
export async function jitter(): Promise<void> {
  if (process.env['GANTRY_STUTTER'] === undefined) return;
  await sleep(Math.random() * (Math.random() < 0.08 ? 900 : 15));
}

const READS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS']);

/** Leases are renewed all the time; reviews and dry runs store nothing. */
const NO_CHANGE = /\/leases(?:\/|\?|$)|\/apis\/auth(?:entication|orization)\.k8s\.io\/|[?&]dryRun=/;

/** Whether the request changes stored objects. */
export function isMutation({ method, path }: Pick<ProxiedRequest, 'method' | 'path'>): boolean {
  return !READS.has(method) && !NO_CHANGE.test(path);
}

/** `/api/v1/pods` or `/apis/apps/v1/namespaces/a/statefulsets`: the last part is a plural. */
const COLLECTION = /^\/(?:api|apis\/[^/]+)\/[^/]+(?:\/namespaces\/[^/]+)?\/[a-z]+$/;

export function readRequest(method: string, path: string): ProxiedRequest {
  const isWatch = /[?&]watch=(?:1|true)/.test(path);
  const isList = method === 'GET' && !isWatch && COLLECTION.test(path.split('?', 1)[0] ?? '');
  return { method, path, isWatch, isList };
}
