/** Records each finished call in the metrics, and logs the calls that `accessLog` selects. */
import type { CounterSeries, HistogramSeries } from '../runtime/metrics/mod.ts';
import { type Address, formatAddress, type Runtime } from '../runtime/mod.ts';
import type { ProxyConfig } from './config.ts';
import type { ProxyMeter } from './metrics.ts';

interface Outcome {
  /** The name of the status or response code. */
  readonly code: string;
  readonly reason: string | undefined;
  readonly remote: Address;
  readonly client: string | undefined;
}

const ERRORS_PER_SECOND = 10;
const REASON_LENGTH_MAX = 500;

/** These codes are not errors, because healthy clients get them all the time. */
const EXPECTED_CODES: ReadonlySet<string> = new Set([
  'OK',
  'CANCELLED',
  'MESSAGE_NOT_FOUND',
  'PULL_NOT_FOUND',
  'PULL_RETRY_IMMEDIATELY',
  'POLLING_TIMEOUT',
  'QUERY_NOT_FOUND',
  'TOPIC_NOT_EXIST',
]);

export class CallLog {
  readonly #runtime: Pick<Runtime, 'clock' | 'log'>;
  readonly #mode: ProxyConfig['accessLog'];
  readonly #calls: ProxyMeter['gantry_proxy_calls_total'];
  readonly #successesOf: (method: string) => CounterSeries;
  readonly #timesOf: (method: string) => HistogramSeries;
  #second = 0;
  #errors = 0;

  constructor(
    runtime: Pick<Runtime, 'clock' | 'log'>,
    mode: ProxyConfig['accessLog'],
    metrics: ProxyMeter,
  ) {
    this.#runtime = runtime;
    this.#mode = mode;
    this.#calls = metrics.gantry_proxy_calls_total;
    this.#successesOf = this.#calls.lookupBy((method) => ({ method, code: 'OK' }));
    this.#timesOf = metrics.gantry_proxy_call_seconds.lookupBy((method) => ({ method }));
  }

  record(method: string, startMs: number, { code, reason, remote, client }: Outcome): void {
    const nowMs = this.#runtime.clock.monotonicMs();
    this.#timesOf(method).observe((nowMs - startMs) / 1000);
    (code === 'OK' ? this.#successesOf(method) : this.#calls.labelled({ method, code })).add(1);
    if (!this.#isLogged(code, nowMs)) return;
    const facts = {
      method,
      code,
      remote: formatAddress(remote),
      client,
      ms: Math.round(nowMs - startMs),
    };
    if (EXPECTED_CODES.has(code)) this.#runtime.log.info('Call served', facts);
    else {
      this.#runtime.log.warn('Call failed', {
        ...facts,
        reason: reason?.slice(0, REASON_LENGTH_MAX),
      });
    }
  }

  #isLogged(code: string, nowMs: number): boolean {
    if (this.#mode !== 'errors') return this.#mode === 'all';
    if (EXPECTED_CODES.has(code)) return false;
    const second = Math.floor(nowMs / 1000);
    if (second !== this.#second) this.#errors = 0;
    this.#second = second;
    return ++this.#errors <= ERRORS_PER_SECOND;
  }
}
